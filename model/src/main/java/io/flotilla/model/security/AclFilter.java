package io.flotilla.model.security;

import java.util.Optional;

/** Selects ACLs, as Kafka's filter does. An empty field matches any value. */
public record AclFilter(
        Optional<Resource.Type> resourceType,
        PatternType patternType,
        String resourceName,
        String principal,
        String host,
        Optional<AclOperation> operation,
        Optional<Boolean> allow) {
    public static final AclFilter ANY =
            new AclFilter(Optional.empty(), PatternType.ANY, "", "", "", Optional.empty(), Optional.empty());

    /** MATCH selects every ACL that applies to the named resource; the others compare the name exactly. */
    public enum PatternType {
        ANY,
        LITERAL,
        PREFIXED,
        MATCH
    }

    /** The filter that matches only this ACL. */
    public static AclFilter of(Acl acl) {
        return new AclFilter(
                Optional.of(acl.pattern().type()),
                acl.pattern().prefixed() ? PatternType.PREFIXED : PatternType.LITERAL,
                acl.pattern().name(),
                acl.principal(),
                acl.host(),
                Optional.of(acl.operation()),
                Optional.of(acl.allow()));
    }

    /** The ACL with these fields; throws IllegalArgumentException unless all are set. */
    public Acl toAcl() {
        boolean prefixed = patternType == PatternType.PREFIXED;
        if (resourceType.isEmpty()
                || operation.isEmpty()
                || allow.isEmpty()
                || (!prefixed && patternType != PatternType.LITERAL)) {
            throw new IllegalArgumentException("an ACL needs a resource type, an operation, a permission, and the"
                    + " pattern type LITERAL or PREFIXED");
        }
        return new Acl(
                new ResourcePattern(resourceType.get(), prefixed, resourceName),
                principal,
                host,
                operation.get(),
                allow.get());
    }

    /** Whether it names a resource type or operation that only Kafka uses. */
    public boolean isKafkaOnly() {
        return resourceType.filter(Resource.Type::isKafkaOnly).isPresent()
                || operation.filter(AclOperation::isKafkaOnly).isPresent();
    }

    /** Whether it names a resource type or operation that version 0.2.0 rejects; such ACLs need feature level 8. */
    public boolean needsKafkaParity() {
        return isKafkaOnly() || namesTransactionalIds();
    }

    public boolean namesTransactionalIds() {
        return resourceType.equals(Optional.of(Resource.Type.TRANSACTIONAL_ID));
    }

    public boolean namesHostRange() {
        return host.indexOf('/') >= 0;
    }

    public boolean namesKeys() {
        return resourceType.equals(Optional.of(Resource.Type.KEY));
    }

    public boolean matches(Acl acl) {
        return matches(acl.pattern())
                && (principal.isEmpty() || principal.equals(acl.principal()))
                && (host.isEmpty() || host.equals(acl.host()))
                && operation.orElse(acl.operation()) == acl.operation()
                && allow.orElse(acl.allow()) == acl.allow();
    }

    private boolean matches(ResourcePattern pattern) {
        boolean named = resourceName.isEmpty() || resourceName.equals(pattern.name());
        return resourceType.orElse(pattern.type()) == pattern.type()
                && switch (patternType) {
                    case ANY -> named;
                    case LITERAL -> named && !pattern.prefixed();
                    case PREFIXED -> named && pattern.prefixed();
                    case MATCH -> named || pattern.covers(resourceName);
                };
    }
}
