package io.flotilla.kafka.api.admin;

import com.google.common.base.Strings;
import io.flotilla.kafka.api.handler.Chunks;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclFilter;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.SecurityMessages;
import io.flotilla.proto.v1.CreateAclsRequest;
import io.flotilla.proto.v1.DeleteAclsRequest;
import io.flotilla.proto.v1.DescribeAclsRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/** Creates, describes and deletes ACLs. An invalid ACL does not fail the others. */
public record AclsHandler(KafkaContext context, KafkaRequest request, CallContext caller) {
    public CompletionStage<? extends ApiMessage> handle() {
        return switch (request.api()) {
            case CREATE_ACLS -> create(request.body(CreateAclsRequestData.class));
            case DELETE_ACLS -> delete(request.body(DeleteAclsRequestData.class));
            case DESCRIBE_ACLS -> describe(request.body(DescribeAclsRequestData.class));
            default -> throw request.noHandler();
        };
    }

    private CompletionStage<CreateAclsResponseData> create(CreateAclsRequestData body) {
        var create = CreateAclsRequest.newBuilder();
        var response = new CreateAclsResponseData();
        for (CreateAclsRequestData.AclCreation acl : body.creations()) {
            var result = new CreateAclsResponseData.AclCreationResult().setErrorMessage(null);
            response.results().add(result);
            try {
                Acl valid = filter(
                                acl.resourceType(),
                                acl.resourcePatternType(),
                                acl.resourceName(),
                                acl.principal(),
                                acl.host(),
                                acl.operation(),
                                acl.permissionType())
                        .orElseThrow(() -> new IllegalArgumentException(
                                "an ACL has an empty name, or an unknown resource type, operation or permission"))
                        .toAcl();
                valid.checkHostIsPossible();
                if (AclFilter.of(valid).needsKafkaParity()
                        && context.image().featureLevel() < FeatureRange.KAFKA_PARITY) {
                    throw new IllegalArgumentException("an ACL for " + valid.operation() + " on "
                            + valid.pattern().type() + " needs feature level " + FeatureRange.KAFKA_PARITY);
                }
                if (valid.hasHostRange() && context.image().featureLevel() < FeatureRange.ACL_HOST_RANGES) {
                    throw new IllegalArgumentException(
                            "an ACL for a range of hosts needs feature level " + FeatureRange.ACL_HOST_RANGES);
                }
                create.addAcls(SecurityMessages.toMessage(valid));
            } catch (IllegalArgumentException e) {
                result.setErrorCode(Errors.INVALID_REQUEST.code()).setErrorMessage(e.getMessage());
            }
        }
        return Chunks.runChanges(
                        create.getAclsList(),
                        chunk -> context.admin()
                                .security()
                                .createAcls(
                                        CreateAclsRequest.newBuilder()
                                                .addAllAcls(chunk)
                                                .build(),
                                        caller)
                                .thenApply(List::of))
                .thenApply(created -> response);
    }

    private CompletionStage<DescribeAclsResponseData> describe(DescribeAclsRequestData body) {
        Optional<AclFilter> filter = filter(
                body.resourceTypeFilter(),
                body.patternTypeFilter(),
                body.resourceNameFilter(),
                body.principalFilter(),
                body.hostFilter(),
                body.operation(),
                body.permissionType());
        var describe = DescribeAclsRequest.newBuilder()
                .setFilter(SecurityMessages.toMessage(filter.orElse(AclFilter.ANY)))
                .build();
        return context.currentImage(caller)
                .thenCompose(image -> context.admin().security().describeAcls(describe, caller))
                .thenApply(found -> new DescribeAclsResponseData()
                        .setErrorMessage(null)
                        .setResources(org.apache.kafka.common.requests.DescribeAclsResponse.aclsResources(
                                matching(parse(found.getAclsList()), filter))));
    }

    private CompletionStage<DeleteAclsResponseData> delete(DeleteAclsRequestData body) {
        List<Optional<AclFilter>> filters = body.filters().stream()
                .map(each -> filter(
                        each.resourceTypeFilter(),
                        each.patternTypeFilter(),
                        each.resourceNameFilter(),
                        each.principalFilter(),
                        each.hostFilter(),
                        each.operation(),
                        each.permissionType()))
                .toList();
        var delete = DeleteAclsRequest.newBuilder();
        boolean storesKafkaOnly = context.image().featureLevel() >= FeatureRange.KAFKA_PARITY;
        filters.forEach(filter -> filter.filter(each -> storesKafkaOnly || !each.needsKafkaParity())
                .map(SecurityMessages::toMessage)
                .ifPresent(delete::addFilters));
        return Chunks.runChanges(
                        delete.getFiltersList(),
                        chunk -> context.admin()
                                .security()
                                .deleteAcls(
                                        DeleteAclsRequest.newBuilder()
                                                .addAllFilters(chunk)
                                                .setIncludeTransactionalIds(true)
                                                .build(),
                                        caller)
                                .thenApply(deleted -> parse(deleted.getAclsList())))
                .thenApply(deleted -> new DeleteAclsResponseData()
                        .setFilterResults(filters.stream()
                                .map(filter -> new DeleteAclsResponseData.DeleteAclsFilterResult()
                                        .setErrorMessage(null)
                                        .setMatchingAcls(matching(deleted, filter).stream()
                                                .map(acl ->
                                                        org.apache.kafka.common.requests.DeleteAclsResponse.matchingAcl(
                                                                acl, ApiError.NONE))
                                                .toList()))
                                .toList()));
    }

    /** Converts a Kafka ACL filter. Empty if it can match nothing, because of an empty string or an unknown code. */
    private static Optional<AclFilter> filter(
            byte type,
            byte pattern,
            @Nullable String name,
            @Nullable String principal,
            @Nullable String host,
            byte operation,
            byte permission) {
        AclPermissionType effect = AclPermissionType.fromCode(permission);
        if (effect.isUnknown() || Stream.of(name, principal, host).anyMatch(""::equals)) {
            return Optional.empty();
        }
        try {
            return Optional.of(new AclFilter(
                    unlessAny(ResourceType.fromCode(type)).map(Resource.Type::valueOf),
                    AclFilter.PatternType.valueOf(PatternType.fromCode(pattern).name()),
                    Strings.nullToEmpty(name),
                    Strings.nullToEmpty(principal),
                    Strings.nullToEmpty(host),
                    unlessAny(org.apache.kafka.common.acl.AclOperation.fromCode(operation))
                            .map(AclOperation::valueOf),
                    unlessAny(effect).map("ALLOW"::equals)));
        } catch (IllegalArgumentException unknownValue) {
            return Optional.empty();
        }
    }

    private static Optional<String> unlessAny(Enum<?> value) {
        return Optional.of(value.name()).filter(name -> !name.equals("ANY"));
    }

    private static List<AclBinding> matching(List<Acl> acls, Optional<AclFilter> filter) {
        return acls.stream()
                .filter(acl -> filter.isPresent() && filter.get().matches(acl))
                .map(acl -> new AclBinding(
                        new ResourcePattern(
                                ResourceType.valueOf(acl.pattern().type().name()),
                                acl.pattern().name(),
                                acl.pattern().prefixed() ? PatternType.PREFIXED : PatternType.LITERAL),
                        new AccessControlEntry(
                                acl.principal(),
                                acl.host(),
                                org.apache.kafka.common.acl.AclOperation.valueOf(
                                        acl.operation().name()),
                                acl.allow() ? AclPermissionType.ALLOW : AclPermissionType.DENY)))
                .toList();
    }

    private static List<Acl> parse(List<io.flotilla.proto.v1.AclBinding> acls) {
        return acls.stream().map(SecurityMessages::acl).toList();
    }
}
