package io.flotilla.model.id;

/**
 * One of this broker's client listeners. A client gets the addresses of the listener that it is connected to.
 *
 * @param name in upper case
 * @param isDefault whether the broker also registers this listener as CLIENT
 * @param isOnly whether the broker has no other client listener
 */
public record ClientListener(String name, boolean isDefault, boolean isOnly) {
    /** Selects each broker's default listener. */
    public static final ClientListener DEFAULT = new ClientListener("CLIENT", true, true);
}
