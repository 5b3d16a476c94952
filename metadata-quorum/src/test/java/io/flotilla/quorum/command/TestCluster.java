package io.flotilla.quorum.command;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.AlterPartitionRequest;
import io.flotilla.proto.internal.v1.AlterPartitionResponse;
import io.flotilla.proto.internal.v1.AlterTopicConfigsCommand;
import io.flotilla.proto.internal.v1.BeginShutdownCommand;
import io.flotilla.proto.internal.v1.BootstrapCommand;
import io.flotilla.proto.internal.v1.BrokerToFence;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.CommandResult;
import io.flotilla.proto.internal.v1.CreateTopicsCommand;
import io.flotilla.proto.internal.v1.FenceBrokersCommand;
import io.flotilla.proto.internal.v1.IsrMember;
import io.flotilla.proto.internal.v1.LogDirReport;
import io.flotilla.proto.internal.v1.LostReplica;
import io.flotilla.proto.internal.v1.PartitionProposal;
import io.flotilla.proto.internal.v1.RegisterBrokerRequest;
import io.flotilla.proto.internal.v1.ReportLostReplicasCommand;
import io.flotilla.proto.internal.v1.TopicConfigChange;
import io.flotilla.proto.internal.v1.TopicToCreate;
import io.flotilla.proto.internal.v1.UnfenceBrokerCommand;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** A controller and its brokers' log directories. Serializes every command, and checks invariants on every revision. */
public final class TestCluster {
    public static final long TERM = 5;

    public final List<AppliedDelta> history = new ArrayList<>();
    private final Predicates predicates = new Predicates();
    private final Map<Integer, Map<DirectoryId, List<IncarnationId>>> disks = new TreeMap<>();
    private final ControllerState state = new ControllerState(new DeltaListener() {
        @Override
        public void applied(AppliedDelta applied) {
            history.add(applied);
            predicates.check(applied.image());
        }

        @Override
        public void loaded(MetadataImage image) {
            throw new AssertionError("nothing is loaded here");
        }
    });
    private long index;
    private long ids;

    /** Bootstrapped, with brokers 1 to n in service. */
    public static TestCluster of(int brokers) {
        return atLevel(FeatureRange.CURRENT.max(), brokers);
    }

    public static TestCluster atLevel(int level, int brokers) {
        TestCluster cluster = new TestCluster();
        cluster.accepted(Command.newBuilder()
                .setBootstrap(BootstrapCommand.newBuilder()
                        .setClusterId("c1")
                        .setHistoryId("h1")
                        .setFeatureLevel(level)));
        for (int id = 1; id <= brokers; id++) {
            cluster.restart(id, false);
            cluster.unfence(id);
        }
        return cluster;
    }

    public ControllerState state() {
        return state;
    }

    public MetadataImage image() {
        return state.image();
    }

    public CommandResult run(Command.Builder command) {
        try {
            return CommandResult.parseFrom(
                    state.apply(command.build().toByteArray(), TERM, ++index).get());
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    public CommandResult accepted(Command.Builder command) {
        CommandResult result = run(command);
        assertThat(result.hasError()).as("%s", result).isFalse();
        return result;
    }

    public void refused(ErrorCode code, Command.Builder command) {
        long revision = image().revision();
        assertThat(run(command).getError().getReason()).isEqualTo(code.name());
        assertThat(image().revision()).isEqualTo(revision);
    }

    /** Records a new incarnation in the broker's directories, and returns its registration request. */
    public RegisterBrokerRequest.Builder newIncarnation(int broker, boolean clean) {
        IncarnationId incarnation = new IncarnationId(new UUID(broker, ++ids));
        Map<DirectoryId, List<IncarnationId>> dirs = disks.computeIfAbsent(broker, id -> {
            Map<DirectoryId, List<IncarnationId>> fresh = new LinkedHashMap<>();
            fresh.put(new DirectoryId(new UUID(100 + broker, ++ids)), new ArrayList<>());
            return fresh;
        });
        RegisterBrokerRequest.Builder request = RegisterBrokerRequest.newBuilder()
                .setClusterId("c1")
                .setBrokerId(broker)
                .setIncarnation(Ids.bytes(incarnation))
                .setCleanStart(clean)
                .setPreviousBrokerEpoch(image().brokers()
                        .broker(broker)
                        .map(BrokerRegistration::epoch)
                        .orElse(-1L))
                .putListeners("CLIENT", "127.0.0.1:" + (9092 + broker))
                .putListeners("INTERNAL", "127.0.0.1:" + (9192 + broker))
                .setFeatureLevelMin(FeatureRange.CURRENT.min())
                .setFeatureLevelMax(FeatureRange.CURRENT.max());
        dirs.forEach((dir, incarnations) -> {
            incarnations.add(incarnation);
            request.addLogDirs(LogDirReport.newBuilder()
                    .setDirectoryId(Ids.bytes(dir))
                    .addAllIncarnations(incarnations.stream().map(Ids::bytes).toList()));
        });
        return request;
    }

    public static Command.Builder register(RegisterBrokerRequest.Builder request) {
        return Command.newBuilder().setRegisterBroker(request);
    }

    /** Registers a new incarnation on the same disks. */
    public void restart(int broker, boolean clean) {
        accepted(register(newIncarnation(broker, clean)));
    }

    /** Adds a log directory for the broker's next incarnation. */
    public DirectoryId addDirectory(int broker) {
        DirectoryId added = new DirectoryId(new UUID(100 + broker, ++ids));
        disks.get(broker).put(added, new ArrayList<>());
        return added;
    }

    /** Removes a log directory for the broker's next incarnation, and returns the incarnations recorded in it. */
    public List<IncarnationId> removeDirectory(int broker, DirectoryId directory) {
        return disks.get(broker).remove(directory);
    }

    public void putBack(int broker, DirectoryId directory, List<IncarnationId> incarnations) {
        disks.get(broker).put(directory, incarnations);
    }

    /** The broker loses its disks. */
    public void wipe(int broker) {
        disks.remove(broker);
    }

    public long epoch(int broker) {
        return image().brokers().broker(broker).orElseThrow().epoch();
    }

    public void unfence(int broker) {
        accepted(Command.newBuilder()
                .setUnfenceBroker(
                        UnfenceBrokerCommand.newBuilder().setBrokerId(broker).setBrokerEpoch(epoch(broker))));
    }

    public void fence(int... brokers) {
        FenceBrokersCommand.Builder fence = FenceBrokersCommand.newBuilder();
        for (int broker : brokers) {
            fence.addBrokers(BrokerToFence.newBuilder().setBrokerId(broker).setBrokerEpoch(epoch(broker)));
        }
        accepted(Command.newBuilder().setFenceBrokers(fence));
    }

    public Command.Builder replaceLeader(TopicId topic, int successor) {
        Command.Builder command = Command.newBuilder();
        command.getReplaceLeadersBuilder()
                .addReplacementsBuilder()
                .setTopicId(Ids.bytes(topic))
                .setLeaderEpoch(partition(topic).leaderEpoch())
                .setSuccessor(successor);
        return command;
    }

    public void beginShutdown(int broker) {
        accepted(Command.newBuilder()
                .setBeginShutdown(
                        BeginShutdownCommand.newBuilder().setBrokerId(broker).setBrokerEpoch(epoch(broker))));
    }

    /** Reports the broker's current log as lost. */
    public void lost(int broker, TopicId topic) {
        lost(
                broker,
                topic,
                partition(topic).replica(broker).map(Replica::logRevision).orElse(0L));
    }

    public void lost(int broker, TopicId topic, long logRevision) {
        accepted(Command.newBuilder()
                .setReportLostReplicas(ReportLostReplicasCommand.newBuilder()
                        .setBrokerId(broker)
                        .setBrokerEpoch(epoch(broker))
                        .addReplicas(LostReplica.newBuilder()
                                .setTopicId(Ids.bytes(topic))
                                .setLogRevision(logRevision))));
    }

    public TopicToCreate.Builder newTopic(String name) {
        return TopicToCreate.newBuilder().setName(name).setId(Ids.bytes(new TopicId(new UUID(7, ++ids))));
    }

    public static Command.Builder create(TopicToCreate.Builder... topics) {
        CreateTopicsCommand.Builder create = CreateTopicsCommand.newBuilder();
        for (TopicToCreate.Builder topic : topics) {
            create.addTopics(topic);
        }
        return Command.newBuilder().setSeed(11).setCreateTopics(create);
    }

    /** Creates a topic with one partition on these brokers. */
    public TopicId topic(String name, Map<String, String> configs, Integer... replicas) {
        TopicToCreate.Builder topic = newTopic(name).putAllConfigs(configs);
        topic.addAssignmentsBuilder().addAllBrokerIds(List.of(replicas));
        CommandResult result = accepted(create(topic));
        assertThat(result.getCreateTopics().getResponse().getResults(0).hasError())
                .as("%s", result)
                .isFalse();
        return Ids.topic(topic.getId());
    }

    public TopicImage topicImage(TopicId topic) {
        return image().topics().withId(topic).orElseThrow();
    }

    public PartitionState partition(TopicId topic) {
        return topicImage(topic).partitions().get(0);
    }

    /** A valid proposal for the partition's current state. */
    public PartitionProposal.Builder proposal(TopicId topic, Integer... isr) {
        PartitionState state = partition(topic);
        PartitionProposal.Builder proposal = PartitionProposal.newBuilder()
                .setTopicId(Ids.bytes(topic))
                .setLeaderEpoch(state.leaderEpoch())
                .setPartitionEpoch(state.partitionEpoch());
        for (int id : isr) {
            proposal.addIsr(IsrMember.newBuilder()
                    .setBrokerId(id)
                    .setBrokerEpoch(image().brokers()
                            .broker(id)
                            .map(BrokerRegistration::epoch)
                            .orElse(-1L)));
        }
        return proposal;
    }

    public Command.Builder alter(int leader, PartitionProposal.Builder... proposals) {
        AlterPartitionRequest.Builder request =
                AlterPartitionRequest.newBuilder().setBrokerId(leader).setBrokerEpoch(epoch(leader));
        for (PartitionProposal.Builder proposal : proposals) {
            request.addProposals(proposal);
        }
        return Command.newBuilder().setAlterPartition(request);
    }

    public void shrinkOrExpand(TopicId topic, Integer... isr) {
        AlterPartitionResponse response =
                accepted(alter(partition(topic).leader(), proposal(topic, isr))).getAlterPartition();
        assertThat(response.getResults(0).hasError()).as("%s", response).isFalse();
    }

    public Command.Builder config(TopicId topic, String key, String value) {
        return Command.newBuilder()
                .setAlterTopicConfigs(AlterTopicConfigsCommand.newBuilder()
                        .setTopicId(Ids.bytes(topic))
                        .addChanges(TopicConfigChange.newBuilder().setKey(key).setValue(value)));
    }

    public static ByteString requestId(long number) {
        return Ids.bytes(new TopicId(new UUID(42, number)));
    }
}
