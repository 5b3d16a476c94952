package io.flotilla.broker.request.api.admin;

import static io.flotilla.model.security.AclOperation.ALTER;
import static io.flotilla.model.security.AclOperation.ALTER_CONFIGS;
import static io.flotilla.model.security.AclOperation.DESCRIBE;
import static io.flotilla.model.security.AclOperation.DESCRIBE_CONFIGS;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.security.AclFilter;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.SecurityMessages;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.internal.v1.SecurityOperation;
import io.flotilla.proto.v1.AlterClientQuotasRequest;
import io.flotilla.proto.v1.AlterClientQuotasResponse;
import io.flotilla.proto.v1.AlterUsersRequest;
import io.flotilla.proto.v1.AlterUsersResponse;
import io.flotilla.proto.v1.CreateAclsRequest;
import io.flotilla.proto.v1.CreateAclsResponse;
import io.flotilla.proto.v1.DeleteAclsRequest;
import io.flotilla.proto.v1.DeleteAclsResponse;
import io.flotilla.proto.v1.DescribeAclsRequest;
import io.flotilla.proto.v1.DescribeAclsResponse;
import io.flotilla.proto.v1.DescribeClientQuotasRequest;
import io.flotilla.proto.v1.DescribeClientQuotasResponse;
import io.flotilla.proto.v1.DescribeUsersRequest;
import io.flotilla.proto.v1.DescribeUsersResponse;
import io.flotilla.proto.v1.UserAlteration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Requests for ACLs, users and quotas. Futures fail with a FlotillaException. Thread-safe; never blocks. */
public final class SecurityApi {
    private static final int ENTRIES_MAX = 1_000;

    private final AdminOperations operations;
    private final RevisionWaiter revisions;
    private final Authorizer authorizer;

    SecurityApi(AdminOperations operations, RevisionWaiter revisions, Authorizer authorizer) {
        this.operations = operations;
        this.revisions = revisions;
        this.authorizer = authorizer;
    }

    public CompletableFuture<CreateAclsResponse> createAcls(CreateAclsRequest request, CallContext caller) {
        return ifAllowed(caller, ALTER, () -> {
            requireAuthorizer();
            checked(request.getAclsList())
                    .forEach(acl -> SecurityMessages.acl(acl).checkHostIsPossible());
            return alter(
                            SecurityOperation.newBuilder().addAllCreateAcls(request.getAclsList()),
                            request.getRequestId(),
                            request,
                            caller)
                    .thenApply(result -> CreateAclsResponse.newBuilder()
                            .setRevision(result.getRevision())
                            .build());
        });
    }

    public CompletableFuture<DescribeAclsResponse> describeAcls(DescribeAclsRequest request, CallContext caller) {
        return ifAllowed(caller, DESCRIBE, () -> {
            requireAuthorizer();
            AclFilter filter = SecurityMessages.filter(request.getFilter());
            return revisions.read(
                    request.getMinRevision(),
                    caller,
                    image -> DescribeAclsResponse.newBuilder()
                            .addAllAcls(image.security().acls().stream()
                                    .filter(filter::matches)
                                    .filter(acl -> request.getIncludeKeys()
                                            || filter.namesKeys()
                                            || acl.pattern().type() != Resource.Type.KEY)
                                    .map(SecurityMessages::toMessage)
                                    .toList())
                            .build());
        });
    }

    public CompletableFuture<DeleteAclsResponse> deleteAcls(DeleteAclsRequest request, CallContext caller) {
        return ifAllowed(caller, ALTER, () -> {
            requireAuthorizer();
            var operation = SecurityOperation.newBuilder()
                    .addAllDeleteFilters(checked(request.getFiltersList()))
                    .setDeleteKeyAcls(request.getIncludeKeys())
                    .setKeepTransactionalIdAcls(!request.getIncludeTransactionalIds());
            return alter(operation, request.getRequestId(), request, caller)
                    .thenApply(result -> DeleteAclsResponse.newBuilder()
                            .addAllAcls(result.getAlterSecurity().getDeletedAclsList())
                            .setRevision(result.getRevision())
                            .build());
        });
    }

    public CompletableFuture<AlterUsersResponse> alterUsers(AlterUsersRequest request, CallContext caller) {
        return ifAllowed(caller, ALTER, () -> {
            var operation = SecurityOperation.newBuilder();
            var withoutSecrets = AlterUsersRequest.newBuilder();
            for (UserAlteration change : checked(request.getAlterationsList())) {
                operation.addCredentials(SecurityMessages.toMessage(SecurityMessages.credential(change)));
                withoutSecrets.addAlterations(change.toBuilder()
                        .clearSalt()
                        .setSaltedPassword(ByteString.copyFromUtf8(
                                change.getSaltedPassword().isEmpty() ? "" : "[hidden]")));
            }
            return alter(operation, request.getRequestId(), withoutSecrets.build(), caller)
                    .thenApply(result -> AlterUsersResponse.newBuilder()
                            .setRevision(result.getRevision())
                            .build());
        });
    }

    public CompletableFuture<DescribeUsersResponse> describeUsers(DescribeUsersRequest request, CallContext caller) {
        return ifAllowed(
                caller,
                DESCRIBE,
                () -> revisions.read(request.getMinRevision(), caller, image -> {
                    var response = DescribeUsersResponse.newBuilder();
                    image.security()
                            .credentials()
                            .forEach((user, credential) -> response.addCredentialsBuilder()
                                    .setUser(user.name())
                                    .setMechanism(user.mechanism().saslName())
                                    .setIterations(credential.iterations()));
                    return response.build();
                }));
    }

    public CompletableFuture<AlterClientQuotasResponse> alterQuotas(
            AlterClientQuotasRequest request, CallContext caller) {
        return alterQuotas(request, false, caller);
    }

    public CompletableFuture<AlterClientQuotasResponse> alterQuotas(
            AlterClientQuotasRequest request, boolean validateOnly, CallContext caller) {
        return ifAllowed(caller, ALTER_CONFIGS, () -> {
            checked(request.getQuotasList()).forEach(SecurityMessages::quota);
            if (validateOnly) {
                return CompletableFuture.completedFuture(AlterClientQuotasResponse.getDefaultInstance());
            }
            return alter(
                            SecurityOperation.newBuilder().addAllQuotas(request.getQuotasList()),
                            request.getRequestId(),
                            request,
                            caller)
                    .thenApply(result -> AlterClientQuotasResponse.newBuilder()
                            .setRevision(result.getRevision())
                            .build());
        });
    }

    public CompletableFuture<DescribeClientQuotasResponse> describeQuotas(
            DescribeClientQuotasRequest request, CallContext caller) {
        return ifAllowed(
                caller,
                DESCRIBE_CONFIGS,
                () -> revisions.read(request.getMinRevision(), caller, image -> {
                    var response = DescribeClientQuotasResponse.newBuilder();
                    image.security().quotas().forEach((key, value) -> {
                        if (request.getIncludeExtended() || !key.isExtended()) {
                            response.addQuotas(SecurityMessages.toMessage(key, Optional.of(value)));
                        }
                    });
                    return response.build();
                }));
    }

    private <T> CompletableFuture<T> ifAllowed(
            CallContext caller, AclOperation operation, Supplier<CompletableFuture<T>> action) {
        try {
            return authorizer.ifAllowed(caller, operation, Resource.CLUSTER, action);
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(
                    FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, String.valueOf(e.getMessage()))
                            .exception());
        } catch (FlotillaException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private void requireAuthorizer() {
        if (!authorizer.isEnabled()) {
            throw FlotillaError.notApplied(
                            ErrorCode.SECURITY_DISABLED, "this broker enforces no ACLs; set authorizer.class.name")
                    .exception();
        }
    }

    private static <T> List<T> checked(List<T> entries) {
        if (entries.size() > ENTRIES_MAX) {
            throw new IllegalArgumentException(
                    "the request has " + entries.size() + " entries; send at most " + ENTRIES_MAX + " at once");
        }
        return entries;
    }

    private CompletableFuture<AdministrativeResult> alter(
            SecurityOperation.Builder change, ByteString requestId, Message audited, CallContext caller) {
        var operation = AdministrativeOperation.newBuilder().setAlterSecurity(change);
        return authorizer
                .audit()
                .change(caller, audited, operations.administer(operation, requestId, caller, result -> result));
    }
}
