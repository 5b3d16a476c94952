package io.flotilla.broker.request.security;

import com.google.common.base.Ascii;
import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Table;
import io.flotilla.broker.request.security.ClientQuotas.Quota;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.IpRange;
import io.flotilla.model.security.QuotaKey;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The quotas of one metadata image by type, so that a request pays only for the types that are in use. Immutable. */
final class QuotaIndex {
    private final Map<QuotaKey, Number> source;

    /** By user and client id. */
    private final Map<QuotaKey.Type, Table<String, String, Number>> clients = new EnumMap<>(QuotaKey.Type.class);

    private final Map<IpRange, Number> addresses = new HashMap<>();
    private final @Nullable Number otherAddresses;

    QuotaIndex(Map<QuotaKey, Number> source) {
        this.source = source;
        this.otherAddresses = source.get(QuotaKey.ofIp(QuotaKey.DEFAULT));
        source.forEach((key, value) -> {
            if (key.ip().isEmpty()) {
                clients.computeIfAbsent(key.type(), type -> HashBasedTable.create())
                        .put(key.user(), key.clientId(), value);
            } else {
                IpRange.ofAddress(key.ip()).ifPresent(address -> addresses.merge(address, value, QuotaIndex::lower));
            }
        });
    }

    private static Number lower(Number one, Number other) {
        return one.longValue() < other.longValue() ? one : other;
    }

    @SuppressWarnings("ReferenceEquality") // images share what has not changed
    boolean isOf(Map<QuotaKey, Number> quotas) {
        return source == quotas;
    }

    boolean has(QuotaKey.Type type) {
        return type == QuotaKey.Type.CONNECTION_CREATION_RATE
                ? otherAddresses != null || !addresses.isEmpty()
                : clients.containsKey(type);
    }

    /** The most specific quota, in Kafka's order: the user's, the default user's, then the client id's alone. */
    Optional<Quota> find(CallContext caller, QuotaKey.Type type) {
        Table<String, String, Number> quotas = clients.get(type);
        if (quotas == null || caller.principal().equals(CallContext.INTERNAL)) {
            return Optional.empty();
        }
        String principal = Authorizer.principal(caller.principal());
        String user =
                QuotaKey.named(principal.startsWith(Acl.USER) ? principal.substring(Acl.USER.length()) : principal);
        String clientId = QuotaKey.named(Ascii.truncate(caller.clientId(), QuotaKey.NAME_CHARS_MAX + 1, ""));
        for (String byUser : List.of(user, QuotaKey.DEFAULT, "")) {
            for (String byClient : List.of(clientId.isEmpty() ? QuotaKey.DEFAULT : clientId, QuotaKey.DEFAULT, "")) {
                Number limit = quotas.get(byUser, byClient);
                if (limit != null) {
                    var shared = new QuotaKey(byUser.isEmpty() ? "" : user, byClient.isEmpty() ? "" : clientId, type);
                    return Optional.of(new Quota(shared, limit));
                }
            }
        }
        return Optional.empty();
    }

    Optional<Quota> ofAddress(String host) {
        return IpRange.ofPeer(host)
                .map(address -> addresses.getOrDefault(address, otherAddresses))
                .map(limit -> new Quota(QuotaKey.ofIp(host), limit));
    }
}
