package io.flotilla.schema.api;

/**
 * One reason why a reader's schema cannot read what a writer's schema allows.
 *
 * @param path the field, as in {@code Order.customer.name}
 * @param problem says "the reader" and "the writer", because either may be the new version
 */
public record Incompatibility(String path, String problem, String remedy) {
    @Override
    public String toString() {
        return SchemaException.shorten(path + ": " + problem + "; " + remedy);
    }
}
