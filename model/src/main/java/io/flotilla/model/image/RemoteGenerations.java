package io.flotilla.model.image;

import java.util.List;

/**
 * The folders of the object store that hold a cluster's objects. Each new or restored cluster writes to a new one, so
 * it cannot harm another cluster that has the same id.
 *
 * @param current where it writes; empty until a broker with remote storage asks for one, also after a restore
 * @param inherited those that it was restored from, and only reads
 * @param adopted those that it was restored from, and may delete in
 */
public record RemoteGenerations(String current, List<String> inherited, List<String> adopted) {
    public static final RemoteGenerations NONE = new RemoteGenerations("", List.of(), List.of());

    public RemoteGenerations {
        inherited = List.copyOf(inherited);
        adopted = List.copyOf(adopted);
    }

    public boolean mayDeleteIn(String generation) {
        return (!current.isEmpty() && current.equals(generation)) || adopted.contains(generation);
    }
}
