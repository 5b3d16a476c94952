package io.flotilla.model.wire;

import com.google.protobuf.ByteString;
import io.flotilla.model.delta.MetadataRecord.AclSet;
import io.flotilla.model.delta.MetadataRecord.BrokerConfigSet;
import io.flotilla.model.delta.MetadataRecord.BrokerRemoved;
import io.flotilla.model.delta.MetadataRecord.BrokerSet;
import io.flotilla.model.delta.MetadataRecord.ClusterIdSet;
import io.flotilla.model.delta.MetadataRecord.FeatureLevelSet;
import io.flotilla.model.delta.MetadataRecord.GroupConfigsSet;
import io.flotilla.model.delta.MetadataRecord.MirrorSet;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.delta.MetadataRecord.ProducerIdsReserved;
import io.flotilla.model.delta.MetadataRecord.PromotedTopicDeleted;
import io.flotilla.model.delta.MetadataRecord.QuotaSet;
import io.flotilla.model.delta.MetadataRecord.RemoteGenerationsSet;
import io.flotilla.model.delta.MetadataRecord.ResponseCached;
import io.flotilla.model.delta.MetadataRecord.ScramCredentialSet;
import io.flotilla.model.delta.MetadataRecord.TopicConfigSet;
import io.flotilla.model.delta.MetadataRecord.TopicCreated;
import io.flotilla.model.delta.MetadataRecord.TopicMirrorSet;
import io.flotilla.model.delta.MetadataRecord.TopicRemoved;
import io.flotilla.model.delta.MetadataRecord.TopicRestoreSet;
import io.flotilla.model.delta.MetadataRecord.TopicTieringSet;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import io.flotilla.proto.internal.v1.AclRecord;
import io.flotilla.proto.internal.v1.BrokerConfigRecord;
import io.flotilla.proto.internal.v1.BrokerRecord;
import io.flotilla.proto.internal.v1.BrokerRemovedRecord;
import io.flotilla.proto.internal.v1.ClusterRecord;
import io.flotilla.proto.internal.v1.FeatureLevelRecord;
import io.flotilla.proto.internal.v1.GroupConfigsRecord;
import io.flotilla.proto.internal.v1.MetadataRecord;
import io.flotilla.proto.internal.v1.PartitionPlanRecord;
import io.flotilla.proto.internal.v1.PartitionRecord;
import io.flotilla.proto.internal.v1.ProducerIdsRecord;
import io.flotilla.proto.internal.v1.ReplicaRecord;
import io.flotilla.proto.internal.v1.RequestRecord;
import io.flotilla.proto.internal.v1.TopicConfigRecord;
import io.flotilla.proto.internal.v1.TopicRecord;
import io.flotilla.proto.internal.v1.TopicRemovedRecord;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/** Converts metadata records to and from the protobuf messages of Raft snapshots and the metadata feed. */
public final class MetadataRecords {
    private MetadataRecords() {}

    public static MetadataRecord toMessage(io.flotilla.model.delta.MetadataRecord record) {
        MetadataRecord.Builder message = MetadataRecord.newBuilder();
        if (record instanceof PartitionSet set) {
            message.setPartition(partition(set));
        } else if (record instanceof BrokerSet set) {
            message.setBroker(broker(set.broker()));
        } else if (record instanceof BrokerRemoved removed) {
            message.setBrokerRemoved(BrokerRemovedRecord.newBuilder().setBrokerId(removed.brokerId()));
        } else if (record instanceof TopicCreated created) {
            message.setTopic(topic(created));
        } else if (record instanceof TopicRemoved removed) {
            message.setTopicRemoved(TopicRemovedRecord.newBuilder().setId(Ids.bytes(removed.id())));
        } else if (record instanceof TopicConfigSet set) {
            message.setTopicConfig(topicConfig(set));
        } else if (record instanceof BrokerConfigSet set) {
            BrokerConfigRecord.Builder config =
                    BrokerConfigRecord.newBuilder().setBrokerId(set.brokerId()).setKey(set.key());
            set.value().ifPresent(config::setValue);
            message.setBrokerConfig(config);
        } else if (record instanceof GroupConfigsSet set) {
            message.setGroupConfigs(GroupConfigsRecord.newBuilder()
                    .setGroup(set.group())
                    .putAllOverrides(new TreeMap<>(set.overrides())));
        } else if (record instanceof MirrorSet set) {
            message.setMirror(MirrorMessages.toMessage(set));
        } else if (record instanceof PromotedTopicDeleted deleted) {
            message.getPromotedTopicDeletedBuilder().setMirror(deleted.mirror()).setTopic(deleted.topic());
        } else if (record instanceof TopicMirrorSet set) {
            message.setTopicMirror(MirrorMessages.toMessage(set));
        } else if (record instanceof RemoteGenerationsSet set) {
            message.setRemoteGenerations(RemoteMessages.toMessage(set.generations()));
        } else if (record instanceof TopicRestoreSet set) {
            message.setTopicRestore(RemoteMessages.toMessage(set));
        } else if (record instanceof TopicTieringSet set) {
            message.setTopicTiering(RemoteMessages.toMessage(set));
        } else if (record instanceof AclSet set) {
            message.setAcl(AclRecord.newBuilder()
                    .setAcl(SecurityMessages.toMessage(set.acl()))
                    .setRemoved(!set.present())
                    .setCopiedFrom(set.copiedFrom()));
        } else if (record instanceof ScramCredentialSet set) {
            message.setScramCredential(SecurityMessages.toMessage(set));
        } else if (record instanceof QuotaSet quota) {
            message.setClientQuota(SecurityMessages.toMessage(quota.key(), quota.value()));
        } else if (record instanceof ProducerIdsReserved reserved) {
            message.setProducerIds(ProducerIdsRecord.newBuilder().setNextProducerId(reserved.next()));
        } else if (record instanceof ResponseCached cached) {
            message.setRequest(RequestRecord.newBuilder()
                    .setRequestId(ByteString.copyFrom(new TopicId(cached.requestId()).bytes()))
                    .setAnswer(ByteString.copyFrom(cached.response())));
        } else if (record instanceof FeatureLevelSet set) {
            message.setFeatureLevel(FeatureLevelRecord.newBuilder().setLevel(set.level()));
        } else if (record instanceof ClusterIdSet named) {
            message.setCluster(
                    ClusterRecord.newBuilder().setClusterId(named.clusterId()).setHistoryId(named.historyId()));
        }
        return message.build();
    }

    private static TopicRecord.Builder topic(TopicCreated created) {
        return TopicRecord.newBuilder()
                .setName(created.name())
                .setId(Ids.bytes(created.id()))
                .setAutoCreated(created.autoCreated());
    }

    private static TopicConfigRecord.Builder topicConfig(TopicConfigSet set) {
        TopicConfigRecord.Builder config = TopicConfigRecord.newBuilder()
                .setTopicId(Ids.bytes(set.topic()))
                .setKey(set.key());
        set.value().ifPresent(config::setValue);
        return config;
    }

    /**
     * Converts a protobuf message to a metadata record.
     *
     * @throws IllegalArgumentException when the message holds no record that this version knows, or a malformed one
     */
    public static io.flotilla.model.delta.MetadataRecord ofMessage(MetadataRecord message) {
        return switch (message.getRecordCase()) {
            case CLUSTER ->
                new ClusterIdSet(
                        message.getCluster().getClusterId(),
                        message.getCluster().getHistoryId());
            case FEATURE_LEVEL -> new FeatureLevelSet(message.getFeatureLevel().getLevel());
            case BROKER -> new BrokerSet(broker(message.getBroker()));
            case BROKER_REMOVED -> new BrokerRemoved(message.getBrokerRemoved().getBrokerId());
            case TOPIC ->
                new TopicCreated(
                        message.getTopic().getName(),
                        Ids.topic(message.getTopic().getId()),
                        message.getTopic().getAutoCreated());
            case TOPIC_REMOVED ->
                new TopicRemoved(Ids.topic(message.getTopicRemoved().getId()));
            case TOPIC_CONFIG -> config(message.getTopicConfig());
            case PARTITION -> partition(message.getPartition());
            case BROKER_CONFIG -> config(message.getBrokerConfig());
            case GROUP_CONFIGS ->
                new GroupConfigsSet(
                        message.getGroupConfigs().getGroup(),
                        message.getGroupConfigs().getOverridesMap());
            case MIRROR -> MirrorMessages.mirror(message.getMirror());
            case PROMOTED_TOPIC_DELETED ->
                new PromotedTopicDeleted(
                        message.getPromotedTopicDeleted().getMirror(),
                        message.getPromotedTopicDeleted().getTopic());
            case TOPIC_RESTORE -> RemoteMessages.topicRestore(message.getTopicRestore());
            case TOPIC_MIRROR -> MirrorMessages.topicMirror(message.getTopicMirror());
            case REMOTE_GENERATIONS -> RemoteMessages.generations(message.getRemoteGenerations());
            case TOPIC_TIERING -> RemoteMessages.tiering(message.getTopicTiering());
            case ACL ->
                new AclSet(
                        SecurityMessages.acl(message.getAcl().getAcl()),
                        !message.getAcl().getRemoved(),
                        message.getAcl().getCopiedFrom());
            case SCRAM_CREDENTIAL -> SecurityMessages.credential(message.getScramCredential());
            case CLIENT_QUOTA -> SecurityMessages.quota(message.getClientQuota());
            case PRODUCER_IDS ->
                new ProducerIdsReserved(message.getProducerIds().getNextProducerId());
            case REQUEST ->
                new ResponseCached(
                        requestId(message.getRequest().getRequestId()),
                        message.getRequest().getAnswer().toByteArray());
            case RECORD_NOT_SET ->
                throw new IllegalArgumentException(
                        "the metadata record type is unknown to this version; run a newer version");
        };
    }

    /** The id of an administrative request from its 16 bytes. */
    public static UUID requestId(ByteString bytes) {
        return Ids.topic(bytes).value();
    }

    private static TopicConfigSet config(TopicConfigRecord config) {
        return new TopicConfigSet(
                Ids.topic(config.getTopicId()),
                config.getKey(),
                config.hasValue() ? Optional.of(config.getValue()) : Optional.empty());
    }

    private static BrokerConfigSet config(BrokerConfigRecord config) {
        return new BrokerConfigSet(
                config.getBrokerId(),
                config.getKey(),
                config.hasValue() ? Optional.of(config.getValue()) : Optional.empty());
    }

    private static PartitionRecord partition(PartitionSet set) {
        PartitionState state = set.state();
        PartitionRecord.Builder message = PartitionRecord.newBuilder()
                .setTopicId(Ids.bytes(set.topic()))
                .setPartition(set.partition())
                .addAllIsr(state.isr())
                .addAllElr(state.elr())
                .setLeader(state.leader())
                .setLeaderEpoch(state.leaderEpoch())
                .setPartitionEpoch(state.partitionEpoch())
                .setLastKnownLeader(state.lastKnownLeader());
        for (Replica replica : state.replicas()) {
            message.addReplicas(replica(replica));
        }
        if (!state.plan().equals(PartitionPlan.NONE)) {
            message.setPlan(PartitionPlanRecord.newBuilder()
                    .addAllTarget(state.plan().target())
                    .addAllAdding(state.plan().adding())
                    .setNextLeader(state.plan().nextLeader()));
        }
        return message.build();
    }

    private static PartitionSet partition(PartitionRecord message) {
        Replica[] replicas = new Replica[message.getReplicasCount()]; // no stream: this is a hot path
        for (int i = 0; i < replicas.length; i++) {
            replicas[i] = replica(message.getReplicas(i));
        }
        return new PartitionSet(
                Ids.topic(message.getTopicId()),
                message.getPartition(),
                new PartitionState(
                        List.of(replicas),
                        message.getIsrList(),
                        message.getElrList(),
                        message.getLeader(),
                        message.getLeaderEpoch(),
                        message.getPartitionEpoch(),
                        message.getLastKnownLeader(),
                        message.hasPlan() ? plan(message.getPlan()) : PartitionPlan.NONE));
    }

    private static ReplicaRecord replica(Replica replica) {
        ReplicaRecord.Builder message = ReplicaRecord.newBuilder()
                .setBrokerId(replica.brokerId())
                .setAssignmentRevision(replica.assignmentRevision())
                .setLost(replica.lost());
        if (replica.logRevision() != replica.assignmentRevision()) {
            message.setLogRevision(replica.logRevision());
        }
        return message.build();
    }

    private static Replica replica(ReplicaRecord message) {
        long assigned = message.getAssignmentRevision();
        long log = message.getLogRevision() == 0 ? assigned : message.getLogRevision();
        return new Replica(message.getBrokerId(), assigned, log, message.getLost());
    }

    private static PartitionPlan plan(PartitionPlanRecord message) {
        return new PartitionPlan(message.getTargetList(), message.getAddingList(), message.getNextLeader());
    }

    private static BrokerRecord broker(BrokerRegistration broker) {
        BrokerRecord.Builder message = BrokerRecord.newBuilder()
                .setBrokerId(broker.brokerId())
                .setIncarnation(Ids.bytes(broker.incarnation()))
                .setEpoch(broker.epoch())
                .setRack(broker.rack().orElse(""))
                .setFeatureLevelMin(broker.features().min())
                .setFeatureLevelMax(broker.features().max())
                .setFenced(broker.fenced())
                .setShuttingDown(broker.shuttingDown())
                .setDirectoryMissing(broker.directoryMissing());
        new TreeMap<>(broker.listeners()).forEach((name, endpoint) -> message.putListeners(name, endpoint.toString()));
        broker.logDirs().forEach(dir -> message.addLogDirs(Ids.bytes(dir)));
        broker.previousIncarnations().forEach(run -> message.addEarlierRuns(Ids.bytes(run)));
        return message.build();
    }

    private static BrokerRegistration broker(BrokerRecord message) {
        return new BrokerRegistration(
                message.getBrokerId(),
                Ids.incarnation(message.getIncarnation()),
                message.getEpoch(),
                message.getRack().isEmpty() ? Optional.empty() : Optional.of(message.getRack()),
                endpoints(message.getListenersMap()),
                new FeatureRange(message.getFeatureLevelMin(), message.getFeatureLevelMax()),
                message.getLogDirsList().stream().map(Ids::directory).toList(),
                message.getEarlierRunsList().stream().map(Ids::incarnation).toList(),
                message.getFenced(),
                message.getShuttingDown(),
                message.getDirectoryMissing());
    }

    /** Endpoints by listener name from their text form; throws IllegalArgumentException on a malformed one. */
    public static Map<String, Endpoint> endpoints(Map<String, String> texts) {
        Map<String, Endpoint> endpoints = new LinkedHashMap<>();
        texts.forEach((name, text) -> endpoints.put(name, Endpoint.parse(text)));
        return endpoints;
    }
}
