package io.flotilla.client.internal.security;

/** A password whose string form omits it. */
public record Secret(String value) {
    @Override
    public String toString() {
        return "[hidden]";
    }
}
