package io.flotilla.model.security;

/**
 * The resources that an ACL covers. Construction throws IllegalArgumentException for an invalid one.
 *
 * @param name a name prefix if {@code prefixed}; otherwise a whole name, or * for all
 */
public record ResourcePattern(Resource.Type type, boolean prefixed, String name) {
    public static final String WILDCARD = "*";

    public ResourcePattern {
        Names.check("the resource name", name, 1, Names.CHARS_MAX);
        if (type == Resource.Type.CLUSTER && !name.equals(Resource.CLUSTER.name())) {
            throw new IllegalArgumentException(
                    "the cluster resource is named " + Resource.CLUSTER.name() + ", not " + name);
        }
    }

    public boolean covers(String resourceName) {
        return prefixed ? resourceName.startsWith(name) : name.equals(WILDCARD) || name.equals(resourceName);
    }
}
