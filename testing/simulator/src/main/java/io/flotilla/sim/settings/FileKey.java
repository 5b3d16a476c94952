package io.flotilla.sim.settings;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The cluster keys in which the files of a run differ. */
@SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
public enum FileKey {
    RETENTION_MS("log.retention.ms", Owners.BROKERS, "604800000", "1", "86400000", "172800000", "-1"),
    RETENTION_BYTES("log.retention.bytes", Owners.BROKERS, "-1", "1", "-1", "1000000000"),
    CLEANUP_POLICY("log.cleanup.policy", Owners.BROKERS, "delete", "compact", "delete"),
    OFFSETS_RETENTION("offsets.retention.minutes", Owners.BROKERS, "10080", "1", "20160", "43200"),
    MESSAGE_MAX_BYTES("message.max.bytes", Owners.EITHER, "1048588", "1024", "500000", "1000000"),
    MIN_ISR("min.insync.replicas", Owners.CONTROLLERS, "2", "1", "2"),
    UNCLEAN_ELECTION("unclean.leader.election.enable", Owners.CONTROLLERS, "false", "true", "false"),
    DELETE_TOPICS("delete.topic.enable", Owners.BROKERS, "true", "false", "true", "false"),
    AUTHORIZER("authorizer.class.name", Owners.BROKERS, "", FileKey.STANDARD, FileKey.STANDARD),
    /** The simulated clients are anonymous, and every node must serve them. */
    SUPER_USERS(
            "super.users",
            Owners.BROKERS,
            "",
            "User:ANONYMOUS;User:bob",
            "User:ANONYMOUS",
            "User:ANONYMOUS;User:alice"),
    ALLOW_WITHOUT_ACL("allow.everyone.if.no.acl.found", Owners.BROKERS, "false", "true", "true", "false");

    private static final String STANDARD = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

    /** Whose files must agree. */
    enum Owners {
        BROKERS,
        CONTROLLERS,
        EITHER
    }

    private final String key;
    private final Owners owners;
    private final String defaultValue;
    private final String mistake;
    private final List<String> harmless;

    FileKey(String key, Owners owners, String defaultValue, String mistake, String... harmless) {
        this.key = key;
        this.owners = owners;
        this.defaultValue = defaultValue;
        this.mistake = mistake;
        this.harmless = List.of(harmless);
    }

    public static FileKey any(Random random) {
        return values()[random.nextInt(values().length)];
    }

    /**
     * Without an authorizer, a node would refuse to start with the keys that need one. With one, it would refuse the
     * simulated clients unless they are super users.
     */
    public static Map<String, String> valid(Map<String, String> file) {
        Map<String, String> valid = new TreeMap<>(file);
        if (AUTHORIZER.in(file).isEmpty()) {
            valid.remove(SUPER_USERS.key);
            valid.remove(ALLOW_WITHOUT_ACL.key);
        } else {
            valid.putIfAbsent(SUPER_USERS.key, SUPER_USERS.harmless.getFirst());
        }
        return valid;
    }

    public String key() {
        return key;
    }

    Owners owners() {
        return owners;
    }

    String defaultValue() {
        return defaultValue;
    }

    boolean isSecurityKey() {
        return this == AUTHORIZER || this == SUPER_USERS || this == ALLOW_WITHOUT_ACL;
    }

    /** Whether the first value grants or deletes anything that the second does not. Empty is the default. */
    boolean exceeds(Optional<String> first, Optional<String> second) {
        String one = first.orElse(defaultValue);
        String other = second.orElse(defaultValue);
        return !one.equals(other)
                && switch (this) {
                    case RETENTION_MS, RETENTION_BYTES, OFFSETS_RETENTION, MIN_ISR ->
                        Long.compareUnsigned(Long.parseLong(one), Long.parseLong(other)) < 0;
                    case CLEANUP_POLICY -> true;
                    case MESSAGE_MAX_BYTES -> false;
                    case UNCLEAN_ELECTION, DELETE_TOPICS, ALLOW_WITHOUT_ACL -> one.equals("true");
                    case AUTHORIZER -> one.isEmpty();
                    case SUPER_USERS -> !Stream.of(one.split(";")).allMatch(other::contains);
                };
    }

    public Optional<String> in(Map<String, String> file) {
        return Optional.ofNullable(file.get(key));
    }

    /** Sets the key, or removes it if the value is empty. */
    public void set(Map<String, String> file, Optional<String> value) {
        value.ifPresentOrElse(given -> file.put(key, given), () -> file.remove(key));
    }

    /** Whether the simulated clients are still served if every file omits the key. */
    public boolean mayBeOmitted() {
        return this != AUTHORIZER && this != SUPER_USERS;
    }

    /** A value with which every invariant holds. Empty omits the key. */
    public Optional<String> harmless(Random random) {
        return mayBeOmitted() && random.nextInt(3) == 0
                ? Optional.empty()
                : Optional.of(harmless.get(random.nextInt(harmless.size())));
    }

    /** A value that would lose records or offsets, or change a permission, if it took effect. */
    public Optional<String> mistake() {
        return Optional.of(mistake);
    }
}
