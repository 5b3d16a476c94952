package io.flotilla.model.image;

import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Compares two values of a cluster key by what they grant or delete. The order is partial: of two lists of super users,
 * each may grant more than the other. From feature level 18, log replay depends on it, so a change needs a new level.
 */
public enum SettingOrder {
    /** A number of which more is safer. A negative one is unlimited. */
    HIGHER,
    FALSE,
    SYNCED,
    NOT_EMPTY,
    /** A list in which each element grants or deletes something. */
    SUBSET,
    /** Any other value may give a client another principal, and so other permissions. */
    SAME;

    /** Which values of the key are the safer ones; empty if the key neither grants nor deletes. */
    public static Optional<SettingOrder> of(BrokerConfigKey key) {
        return switch (key) {
            case LOG_RETENTION_MS,
                    LOG_RETENTION_BYTES,
                    LOG_TRASH_RETENTION_MS,
                    LOG_CLEANER_MIN_COMPACTION_LAG_MS,
                    LOG_CLEANER_DELETE_RETENTION_MS,
                    BACKUP_RETENTION_MS,
                    OFFSETS_RETENTION_MINUTES,
                    PRODUCER_ID_EXPIRATION_MS,
                    TRANSACTIONAL_ID_EXPIRATION_MS,
                    MIN_INSYNC_REPLICAS -> Optional.of(HIGHER);
            case ALLOW_EVERYONE_IF_NO_ACL_FOUND, DELETE_TOPIC_ENABLE, UNCLEAN_LEADER_ELECTION_ENABLE ->
                Optional.of(FALSE);
            case LOG_DURABILITY -> Optional.of(SYNCED);
            case AUTHORIZER_CLASS_NAME -> Optional.of(NOT_EMPTY);
            case SUPER_USERS, LOG_CLEANUP_POLICY -> Optional.of(SUBSET);
            case SSL_PRINCIPAL_MAPPING_RULES, SASL_KERBEROS_PRINCIPAL_TO_LOCAL_RULES, SASL_OAUTHBEARER_SUB_CLAIM_NAME ->
                Optional.of(SAME);
            default -> Optional.empty();
        };
    }

    /** Whether {@code value} may grant or delete something that {@code other} does not. Both must be valid. */
    public static boolean isLessSafe(BrokerConfigKey key, String value, String other) {
        String left = key.validValues().type().normalize(value);
        String right = key.validValues().type().normalize(other);
        return !left.equals(right)
                && of(key).filter(order -> switch (order) {
                            case HIGHER -> limit(left) < limit(right);
                            case FALSE -> right.equals("false");
                            case SYNCED -> right.equals("synced");
                            case NOT_EMPTY -> left.isEmpty();
                            case SUBSET -> !elements(key, right).containsAll(elements(key, left));
                            case SAME -> true;
                        })
                        .isPresent();
    }

    private static long limit(String number) {
        long value = Long.parseLong(number);
        return value < 0 ? Long.MAX_VALUE : value;
    }

    /** The elements of a key whose order is {@link #SUBSET}, in a new set. */
    public static SortedSet<String> elements(BrokerConfigKey key, String list) {
        return new TreeSet<>(Stream.of(list.split(key == BrokerConfigKey.SUPER_USERS ? ";" : ","))
                .map(String::trim)
                .filter(element -> !element.isEmpty())
                .toList());
    }
}
