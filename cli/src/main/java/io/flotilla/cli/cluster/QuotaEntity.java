package io.flotilla.cli.cluster;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.QuotaKey;
import java.math.BigDecimal;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The user, client id, pair of both or IP address whose quotas {@code flotilla configs} describes or alters.
 *
 * @param user a name, {@link QuotaKey#DEFAULT}, empty for none, or null to match every user
 * @param clientId likewise
 * @param ip likewise
 */
record QuotaEntity(
        @Nullable String user,
        @Nullable String clientId,
        @Nullable String ip) {
    /** As in Kafka, selecting a user does not match its (user, client id) quotas. */
    boolean matches(QuotaKey key) {
        return matches(user, key.user()) && matches(clientId, key.clientId()) && matches(ip, key.ip());
    }

    private static boolean matches(@Nullable String wanted, String name) {
        return wanted == null ? !name.isEmpty() : wanted.equals(name);
    }

    /** @param added the text of each value, by key */
    Map<QuotaKey, Optional<Number>> changes(Map<String, String> added, Iterable<String> deleted) throws CommandFailure {
        Map<QuotaKey, Optional<Number>> changes = new TreeMap<>();
        for (Map.Entry<String, String> entry : added.entrySet()) {
            QuotaKey key = key(entry.getKey());
            changes.put(key, Optional.of(limit(key.type(), entry.getValue())));
        }
        for (String key : deleted) {
            if (added.containsKey(key)) {
                throw new CommandFailure(key + " is in both --add-config and --delete-config");
            }
            changes.put(key(key), Optional.empty());
        }
        return changes;
    }

    private QuotaKey key(String key) throws CommandFailure {
        if (user == null || clientId == null || ip == null) {
            throw new CommandFailure("--alter needs --entity-name or --entity-default for each --entity-type");
        }
        if (user.startsWith(Acl.USER)) {
            throw new CommandFailure("--entity-name " + user + ": give the name without " + Acl.USER);
        }
        return new QuotaKey(user, clientId, ip, QuotaKey.Type.named(key)).validated();
    }

    /** Kafka prints quotas as doubles, such as 1024.0 and 1.0E7. */
    private static Number limit(QuotaKey.Type type, String text) throws CommandFailure {
        try {
            var value = new BigDecimal(text);
            return type.isFractional() ? value : Long.valueOf(value.longValueExact());
        } catch (NumberFormatException | ArithmeticException e) {
            throw new CommandFailure(type.key() + "=" + text + " must be a "
                    + (type.isFractional() ? "number" : "whole number below 2^63"));
        }
    }

    /** Quotes the name {@code <default>}, to tell it from the default. */
    static String shown(@Nullable String name) {
        return QuotaKey.NAMED_DEFAULT.equals(name) ? "'" + QuotaKey.DEFAULT + "'" : String.valueOf(name);
    }

    @Override
    public String toString() {
        if (!"".equals(ip)) {
            return "IP address " + ip;
        }
        String ofUser = "".equals(user) ? "" : "user " + shown(user);
        String ofClient = "".equals(clientId) ? "" : "client id " + shown(clientId);
        return ofUser + (ofUser.isEmpty() || ofClient.isEmpty() ? "" : " with ") + ofClient;
    }
}
