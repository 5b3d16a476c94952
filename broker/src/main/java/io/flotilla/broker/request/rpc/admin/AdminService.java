package io.flotilla.broker.request.rpc.admin;

import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.api.admin.AdminApi;
import io.flotilla.broker.request.api.admin.SecurityApi;
import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.model.security.AclFilter;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.SecurityMessages;
import io.flotilla.proto.v1.AclBinding;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.QuorumAdminServiceGrpc;
import io.flotilla.proto.v1.SecurityServiceGrpc;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.function.Predicate;

/** Serves {@link AdminApi} over gRPC. */
public final class AdminService {
    private AdminService() {}

    public static ServerServiceDefinition definition(AdminApi api, String listener, Clock clock) {
        return new ServiceBuilder(AdminServiceGrpc.getServiceDescriptor(), listener, clock)
                .unary(AdminServiceGrpc.getCreateTopicsMethod(), api::createTopics)
                .unary(AdminServiceGrpc.getDeleteTopicsMethod(), api::deleteTopics)
                .unary(AdminServiceGrpc.getAlterConfigsMethod(), api::alterConfigs)
                .unary(AdminServiceGrpc.getCreatePartitionsMethod(), api::createPartitions)
                .unary(AdminServiceGrpc.getElectLeadersMethod(), api::electLeaders)
                .unary(AdminServiceGrpc.getAlterPartitionReassignmentsMethod(), api::alterPartitionReassignments)
                .unary(AdminServiceGrpc.getRebalanceMethod(), api::rebalance)
                .unary(AdminServiceGrpc.getUnregisterBrokerMethod(), api::unregisterBroker)
                .unary(AdminServiceGrpc.getAdoptRemoteStorageMethod(), api::adoptRemoteStorage)
                .unary(AdminServiceGrpc.getResumeExpiryMethod(), api::resumeExpiry)
                .cancellable(AdminServiceGrpc.getDescribeRemoteStorageMethod(), api::describeRemoteStorage)
                .unary(AdminServiceGrpc.getUpdateFeaturesMethod(), api::updateFeatures)
                .unary(AdminServiceGrpc.getVerifyReplicasMethod(), api::verifyReplicas)
                .unary(AdminServiceGrpc.getDeleteRecordsMethod(), api::deleteRecords)
                .unary(AdminServiceGrpc.getDescribeLogDirsMethod(), api::describeLogDirs)
                .unary(AdminServiceGrpc.getAlterReplicaLogDirsMethod(), api::alterReplicaLogDirs)
                .unary(AdminServiceGrpc.getExplainPartitionMethod(), api::explainPartition)
                .cancellable(AdminServiceGrpc.getDescribeConfigsMethod(), api::describeConfigs)
                .cancellable(AdminServiceGrpc.getListPartitionReassignmentsMethod(), api::listPartitionReassignments)
                .cancellable(AdminServiceGrpc.getDescribeFeaturesMethod(), api::describeFeatures)
                .build();
    }

    public static ServerServiceDefinition securityDefinition(SecurityApi api, String listener, Clock clock) {
        return new ServiceBuilder(SecurityServiceGrpc.getServiceDescriptor(), listener, clock)
                .unary(SecurityServiceGrpc.getCreateAclsMethod(), api::createAcls)
                .unary(
                        SecurityServiceGrpc.getDeleteAclsMethod(),
                        (request, caller) -> CompletableFutures.transform(
                                api.deleteAcls(request, caller),
                                response -> response.toBuilder()
                                        .clearAcls()
                                        .addAllAcls(visible(
                                                response.getAclsList(),
                                                request.getFiltersList(),
                                                request.getIncludeTransactionalIds(),
                                                request.getIncludeHostRanges()))
                                        .build()))
                .unary(SecurityServiceGrpc.getAlterUsersMethod(), api::alterUsers)
                .unary(SecurityServiceGrpc.getAlterClientQuotasMethod(), api::alterQuotas)
                .cancellable(
                        SecurityServiceGrpc.getDescribeAclsMethod(),
                        (request, caller) -> CompletableFutures.transform(
                                api.describeAcls(request, caller),
                                response -> response.toBuilder()
                                        .clearAcls()
                                        .addAllAcls(visible(
                                                response.getAclsList(),
                                                List.of(request.getFilter()),
                                                request.getIncludeTransactionalIds(),
                                                request.getIncludeHostRanges()))
                                        .build()))
                .cancellable(SecurityServiceGrpc.getDescribeUsersMethod(), api::describeUsers)
                .cancellable(SecurityServiceGrpc.getDescribeClientQuotasMethod(), api::describeQuotas)
                .build();
    }

    /**
     * Omits the ACLs whose fields older gRPC clients reject: those that have no effect, and those of transactional ids
     * or host ranges unless the request asks for them.
     */
    private static List<AclBinding> visible(
            List<AclBinding> acls, List<AclBinding> filters, boolean transactionalIds, boolean hostRanges) {
        boolean requested = transactionalIds
                || filters.stream().map(SecurityMessages::filter).anyMatch(AclFilter::namesTransactionalIds);
        Predicate<AclFilter> omitted = requested ? AclFilter::isKafkaOnly : AclFilter::needsKafkaParity;
        boolean ranges =
                hostRanges || filters.stream().map(SecurityMessages::filter).anyMatch(AclFilter::namesHostRange);
        return acls.stream()
                .filter(acl -> !omitted.test(SecurityMessages.filter(acl)))
                .filter(acl -> ranges || !SecurityMessages.filter(acl).namesHostRange())
                .toList();
    }

    public static ServerServiceDefinition quorumDefinition(AdminApi api, String listener, Clock clock) {
        return new ServiceBuilder(QuorumAdminServiceGrpc.getServiceDescriptor(), listener, clock)
                .unary(QuorumAdminServiceGrpc.getAddControllerMethod(), api::addController)
                .unary(QuorumAdminServiceGrpc.getRemoveControllerMethod(), api::removeController)
                .unary(QuorumAdminServiceGrpc.getTransferLeadershipMethod(), api::transferLeadership)
                .build();
    }
}
