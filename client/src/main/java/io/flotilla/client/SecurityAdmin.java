package io.flotilla.client;

import com.google.protobuf.ByteString;
import io.flotilla.client.internal.rpc.AdminCalls;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclFilter;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.security.ScramCredential;
import io.flotilla.model.security.ScramMechanism;
import io.flotilla.model.security.ScramUser;
import io.flotilla.model.wire.SecurityMessages;
import io.flotilla.proto.v1.AlterClientQuotasRequest;
import io.flotilla.proto.v1.AlterUsersRequest;
import io.flotilla.proto.v1.CreateAclsRequest;
import io.flotilla.proto.v1.DeleteAclsRequest;
import io.flotilla.proto.v1.DeleteAclsResponse;
import io.flotilla.proto.v1.DescribeAclsRequest;
import io.flotilla.proto.v1.DescribeClientQuotasRequest;
import io.flotilla.proto.v1.DescribeUsersRequest;
import io.flotilla.proto.v1.SecurityServiceGrpc;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Manages ACLs, users and quotas. A call takes at most 1,000 entries, and applies all or none. Owned and closed by an
 * {@link Admin}. Thread-safe.
 */
public final class SecurityAdmin {
    private static final int SALT_BYTES = 24;
    private static final SecureRandom SALTS = new SecureRandom();

    private final AdminCalls calls;

    /** The metadata revision of this client's latest change, which its reads wait for. */
    private final AtomicLong revision = new AtomicLong();

    SecurityAdmin(AdminCalls calls) {
        this.calls = calls;
    }

    public void createAcls(Collection<Acl> acls) {
        var request = CreateAclsRequest.newBuilder().setRequestId(requestId());
        acls.forEach(acl -> request.addAcls(SecurityMessages.toMessage(acl)));
        observeRevision(calls.call(SecurityServiceGrpc.getCreateAclsMethod(), request.build())
                .getRevision());
    }

    public List<Acl> describeAcls(AclFilter filter) {
        var request = DescribeAclsRequest.newBuilder()
                .setFilter(SecurityMessages.toMessage(filter))
                .setIncludeKeys(true)
                .setIncludeHostRanges(true)
                .setIncludeTransactionalIds(true)
                .setMinRevision(revision.get());
        return calls.call(SecurityServiceGrpc.getDescribeAclsMethod(), request.build()).getAclsList().stream()
                .map(SecurityMessages::acl)
                .toList();
    }

    /** Returns the ACLs that were removed. */
    public List<Acl> deleteAcls(Collection<AclFilter> filters) {
        var request = DeleteAclsRequest.newBuilder()
                .setIncludeKeys(true)
                .setIncludeHostRanges(true)
                .setIncludeTransactionalIds(true)
                .setRequestId(requestId());
        filters.forEach(filter -> request.addFilters(SecurityMessages.toMessage(filter)));
        DeleteAclsResponse response = calls.call(SecurityServiceGrpc.getDeleteAclsMethod(), request.build());
        observeRevision(response.getRevision());
        return response.getAclsList().stream().map(SecurityMessages::acl).toList();
    }

    /**
     * Creates a user or replaces its password, for both SCRAM mechanisms. The password itself is not sent.
     *
     * @param iterations the PBKDF2 iteration count, 4,096 to 16,384
     */
    public void setPassword(String user, String password, int iterations) {
        ScramCredential.checkIterations(iterations);
        if (password.isEmpty()) {
            throw new IllegalArgumentException("the password is empty");
        }
        var request = AlterUsersRequest.newBuilder();
        for (ScramMechanism mechanism : ScramMechanism.values()) {
            byte[] salt = new byte[SALT_BYTES];
            SALTS.nextBytes(salt);
            request.addAlterationsBuilder()
                    .setUser(user)
                    .setMechanism(mechanism.saslName())
                    .setIterations(iterations)
                    .setSalt(ByteString.copyFrom(salt))
                    .setSaltedPassword(ByteString.copyFrom(mechanism.saltedPassword(password, salt, iterations)));
        }
        alter(request);
    }

    /** Deletes a user's credentials, if it has any. Its ACLs and quotas stay. */
    public void deleteUser(String user) {
        var request = AlterUsersRequest.newBuilder();
        for (ScramMechanism mechanism : ScramMechanism.values()) {
            request.addAlterationsBuilder().setUser(user).setMechanism(mechanism.saslName());
        }
        alter(request);
    }

    private void alter(AlterUsersRequest.Builder request) {
        observeRevision(calls.call(
                        SecurityServiceGrpc.getAlterUsersMethod(),
                        request.setRequestId(requestId()).build())
                .getRevision());
    }

    /** Returns the iteration count of each credential. */
    public SortedMap<ScramUser, Integer> describeUsers() {
        SortedMap<ScramUser, Integer> users = new TreeMap<>();
        calls.call(
                        SecurityServiceGrpc.getDescribeUsersMethod(),
                        DescribeUsersRequest.newBuilder()
                                .setMinRevision(revision.get())
                                .build())
                .getCredentialsList()
                .forEach(each -> users.put(
                        new ScramUser(each.getUser(), ScramMechanism.named(each.getMechanism())),
                        each.getIterations()));
        return users;
    }

    /** As {@link #alterQuotaValues}, for whole numbers. */
    public void alterQuotas(Map<QuotaKey, OptionalLong> quotas) {
        Map<QuotaKey, Optional<Number>> values = new LinkedHashMap<>();
        quotas.forEach(
                (key, value) -> values.put(key, value.isPresent() ? Optional.of(value.getAsLong()) : Optional.empty()));
        alter(values);
    }

    /**
     * Sets or deletes quotas. Throws IllegalArgumentException for a value that its type does not allow.
     *
     * @param quotas an empty value deletes its quota
     */
    public void alterQuotaValues(Map<QuotaKey, Optional<Number>> quotas) {
        quotas.forEach((key, value) -> value.ifPresent(key.type()::validated));
        alter(quotas);
    }

    private void alter(Map<QuotaKey, Optional<Number>> quotas) {
        var request = AlterClientQuotasRequest.newBuilder().setRequestId(requestId());
        quotas.forEach((key, value) -> request.addQuotas(SecurityMessages.toMessage(key, value)));
        observeRevision(calls.call(SecurityServiceGrpc.getAlterClientQuotasMethod(), request.build())
                .getRevision());
    }

    /** Omits the quotas that need feature level 17; {@link #describeQuotaValues} returns all. */
    public SortedMap<QuotaKey, Long> describeQuotas() {
        SortedMap<QuotaKey, Long> quotas = new TreeMap<>();
        describe(false).forEach((key, value) -> quotas.put(key, value.longValue()));
        return quotas;
    }

    /** Returns all quotas. A value is a Double if its type is fractional, and otherwise a Long. */
    public SortedMap<QuotaKey, Number> describeQuotaValues() {
        return describe(true);
    }

    private SortedMap<QuotaKey, Number> describe(boolean extended) {
        SortedMap<QuotaKey, Number> quotas = new TreeMap<>();
        var request = DescribeClientQuotasRequest.newBuilder()
                .setMinRevision(revision.get())
                .setIncludeExtended(extended);
        calls.call(SecurityServiceGrpc.getDescribeClientQuotasMethod(), request.build()).getQuotasList().stream()
                .map(SecurityMessages::quota)
                .forEach(quota -> quotas.put(quota.key(), quota.value().orElseThrow()));
        return quotas;
    }

    private void observeRevision(long changed) {
        revision.accumulateAndGet(changed, Math::max);
    }

    private static ByteString requestId() {
        return ByteString.copyFrom(ClientWiring.requestId());
    }
}
