package io.flotilla.model.security;

/** The operations that an ACL allows or denies, as in Kafka. */
public enum AclOperation {
    ALL,
    READ,
    WRITE,
    CREATE,
    DELETE,
    ALTER,
    DESCRIBE,
    CLUSTER_ACTION,
    DESCRIBE_CONFIGS,
    ALTER_CONFIGS,
    IDEMPOTENT_WRITE,
    CREATE_TOKENS,
    DESCRIBE_TOKENS,
    TWO_PHASE_COMMIT;

    /** Whether it belongs to a feature that only Kafka has: its ACLs are stored, and no request checks them. */
    public boolean isKafkaOnly() {
        return this == CREATE_TOKENS || this == DESCRIBE_TOKENS || this == TWO_PHASE_COMMIT;
    }

    /** Whether an ACL that allows this operation allows the requested one. */
    public boolean allows(AclOperation requested) {
        return denies(requested)
                || (requested == DESCRIBE && (this == READ || this == WRITE || this == DELETE || this == ALTER))
                || (requested == DESCRIBE_CONFIGS && this == ALTER_CONFIGS);
    }

    /** Whether an ACL that denies this operation denies the requested one. */
    public boolean denies(AclOperation requested) {
        return this == ALL || this == requested;
    }
}
