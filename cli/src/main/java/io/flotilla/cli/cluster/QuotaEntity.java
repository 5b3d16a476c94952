package io.flotilla.cli.cluster;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.QuotaKey;
import java.math.BigDecimal;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The user, client id or (user, client id) pair whose quotas {@code flotilla configs} describes or alters.
 *
 * @param user a name, {@link QuotaKey#DEFAULT}, empty for none, or null to match every user
 * @param clientId likewise
 */
record QuotaEntity(@Nullable String user, @Nullable String clientId) {
    /** As in Kafka, selecting a user does not match its (user, client id) quotas. */
    boolean matches(QuotaKey key) {
        return matches(user, key.user()) && matches(clientId, key.clientId());
    }

    private static boolean matches(@Nullable String wanted, String name) {
        return wanted == null ? !name.isEmpty() : wanted.equals(name);
    }

    /** @param added the text of each value, by key */
    Map<QuotaKey, OptionalLong> changes(Map<String, String> added, Iterable<String> deleted) throws CommandFailure {
        Map<QuotaKey, OptionalLong> changes = new TreeMap<>();
        for (Map.Entry<String, String> entry : added.entrySet()) {
            changes.put(key(entry.getKey()), OptionalLong.of(limit(entry.getKey(), entry.getValue())));
        }
        for (String key : deleted) {
            if (added.containsKey(key)) {
                throw new CommandFailure(key + " is in both --add-config and --delete-config");
            }
            changes.put(key(key), OptionalLong.empty());
        }
        return changes;
    }

    private QuotaKey key(String key) throws CommandFailure {
        if (user == null || clientId == null) {
            throw new CommandFailure("--alter needs --entity-name or --entity-default for each --entity-type");
        }
        if (user.startsWith(Acl.USER)) {
            throw new CommandFailure("--entity-name " + user + ": give the name without " + Acl.USER);
        }
        return new QuotaKey(user, clientId, QuotaKey.Type.named(key)).validated();
    }

    /** Kafka prints quotas as doubles, such as 1024.0 and 1.0E7. */
    private static long limit(String key, String text) throws CommandFailure {
        try {
            return new BigDecimal(text).longValueExact();
        } catch (NumberFormatException | ArithmeticException e) {
            throw new CommandFailure(key + "=" + text + " must be a whole number below 2^63");
        }
    }

    @Override
    public String toString() {
        String ofUser = "".equals(user) ? "" : "user " + user;
        String ofClient = "".equals(clientId) ? "" : "client id " + clientId;
        return ofUser + (ofUser.isEmpty() || ofClient.isEmpty() ? "" : " with ") + ofClient;
    }
}
