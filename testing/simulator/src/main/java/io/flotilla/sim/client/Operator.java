package io.flotilla.sim.client;

import io.flotilla.model.delta.MetadataRecord.ScramCredentialSet;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.model.security.ScramCredential;
import io.flotilla.model.security.ScramMechanism;
import io.flotilla.model.security.ScramUser;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.SecurityMessages;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.AlterTopicConfigsCommand;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.CreateTopicsCommand;
import io.flotilla.proto.internal.v1.DeleteTopicsCommand;
import io.flotilla.proto.internal.v1.SecurityOperation;
import io.flotilla.proto.internal.v1.SetStaticConfigsCommand;
import io.flotilla.proto.internal.v1.TopicConfigChange;
import io.flotilla.proto.internal.v1.TopicDefaults;
import io.flotilla.proto.internal.v1.TopicToCreate;
import io.flotilla.proto.internal.v1.TopicToRemove;
import io.flotilla.proto.v1.AlterPartitionReassignmentsRequest;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.proto.v1.ConfigResource;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.ElectLeadersRequest;
import io.flotilla.proto.v1.ElectionType;
import io.flotilla.proto.v1.PartitionReassignment;
import io.flotilla.proto.v1.RebalanceRequest;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.node.NodeWiring;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;

/** A simulated administrator: creates the planned topics, retrying until they exist, and submits admin commands. */
public final class Operator {
    private static final long PAUSE_NANOS = 300 * World.MS;

    /** Multiples of this set {@code compression.type}. */
    private static final int CODEC_SEED_INTERVAL = 8;

    private static final List<String> CODECS = List.of("producer", "gzip", "lz4", "uncompressed");

    private final World world;
    private final Random random;
    private final List<Node> nodes;
    private final Supplier<MetadataImage> committed;
    private final Map<String, Wanted> wanted = new TreeMap<>();
    private final Map<String, Integer> recreated = new TreeMap<>();
    private final Map<String, Map<String, String>> overrides = new TreeMap<>();
    /** For each topic name, the id of the last topic whose deletion was requested. */
    private final Map<String, TopicId> deletedIds = new TreeMap<>();

    /**
     * A topic that should exist.
     *
     * @param sinceNanos the earliest time to create it
     */
    private record Wanted(TopicPlan plan, long sinceNanos) {}

    /** @param committed the committed metadata, to skip topics that exist */
    public Operator(World world, List<Node> nodes, Supplier<MetadataImage> committed) {
        this.world = world;
        this.random = world.random("operator");
        this.nodes = List.copyOf(nodes);
        this.committed = committed;
        world.at(PAUSE_NANOS, this::work);
    }

    /** Creates the topic, and retries whenever it does not exist. */
    public void want(TopicPlan plan) {
        wanted.put(plan.name(), new Wanted(plan, 0));
    }

    /** Keeps these configs set on a wanted topic, also when it creates the topic again. */
    public void override(String name, Map<String, String> configs) {
        overrides.computeIfAbsent(name, absent -> new TreeMap<>()).putAll(configs);
    }

    public void stopOverriding(String name, String key) {
        overrides.getOrDefault(name, new TreeMap<>()).remove(key);
    }

    /** How often it has recreated the topic. */
    public int recreated(String name) {
        return recreated.getOrDefault(name, 0);
    }

    /** Whether a {@link #recreate} is in progress: the old topic still exists, or the new one does not exist yet. */
    public boolean isRecreating() {
        return deletedIds.entrySet().stream()
                .anyMatch(topic -> committed
                        .get()
                        .topics()
                        .named(topic.getKey())
                        .filter(there -> !there.id().equals(topic.getValue()))
                        .isEmpty());
    }

    /** Deletes a topic and creates it again after a pause. Returns false if it does not exist. */
    public boolean recreate(String name, long pauseNanos) {
        Wanted known = wanted.get(name);
        if (known == null || !delete(name)) {
            return false;
        }
        wanted.put(name, new Wanted(known.plan(), world.nowNanos() + pauseNanos));
        return true;
    }

    /** Requests the deletion of a topic, if it exists, and no longer creates it. */
    public void discard(String name) {
        wanted.remove(name);
        overrides.remove(name);
        committed.get().topics().named(name).ifPresent(this::submitDeletion);
    }

    private void submitDeletion(TopicImage topic) {
        submit(Command.newBuilder()
                .setDeleteTopics(DeleteTopicsCommand.newBuilder()
                        .addTopics(
                                TopicToRemove.newBuilder().setName(topic.name()).setId(Ids.bytes(topic.id())))));
    }

    /** Requests the deletion of a topic, which the caller creates again. Returns false if it does not exist. */
    public boolean delete(String name) {
        TopicImage topic = committed.get().topics().named(name).orElse(null);
        if (topic != null) {
            submitDeletion(topic);
            deletedIds.put(name, topic.id());
            recreated.merge(name, 1, Integer::sum);
            return true;
        }
        return false;
    }

    /** Sets min.insync.replicas of a topic that exists. */
    public void setMinIsr(String name, int minIsr) {
        committed
                .get()
                .topics()
                .named(name)
                .ifPresent(topic -> submit(Command.newBuilder()
                        .setAlterTopicConfigs(AlterTopicConfigsCommand.newBuilder()
                                .setTopicId(Ids.bytes(topic.id()))
                                .addChanges(TopicConfigChange.newBuilder()
                                        .setKey(TopicConfigKey.MIN_INSYNC_REPLICAS.key())
                                        .setValue(Integer.toString(minIsr))))));
    }

    /** Deletes a topic's override of min.insync.replicas. */
    public void inheritMinIsr(String name) {
        alterMinIsr(ConfigResourceType.CONFIG_RESOURCE_TYPE_TOPIC, name, OptionalInt.empty());
    }

    /** Sets or deletes the dynamic cluster default of min.insync.replicas. */
    public void setDefaultMinIsr(OptionalInt minIsr) {
        alterMinIsr(ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER, "", minIsr);
    }

    /**
     * Sets the static default, as a controller with another server.properties would; the active one reverts it. It has
     * no effect from feature level 17.
     */
    public void setStaticMinIsr(int minIsr) {
        submit(Command.newBuilder()
                .setSetStaticConfigs(SetStaticConfigsCommand.newBuilder()
                        .putConfigs(TopicConfigKey.MIN_INSYNC_REPLICAS.key(), Integer.toString(minIsr))));
    }

    public void configureGroup(String name, Map<String, String> configs) {
        AdministrativeOperation.Builder operation = AdministrativeOperation.newBuilder();
        var alteration = operation
                .getAlterConfigsBuilder()
                .addAlterationsBuilder()
                .setResource(ConfigResource.newBuilder()
                        .setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP)
                        .setName(name));
        configs.forEach(
                (key, value) -> alteration.addChangesBuilder().setKey(key).setValue(value));
        administer(operation);
    }

    public void configureTopic(String name, String key, String value) {
        alter(
                ConfigResourceType.CONFIG_RESOURCE_TYPE_TOPIC,
                name,
                ConfigChange.newBuilder().setKey(key).setValue(value));
    }

    public void resetGroupConfig(String name, String key) {
        alter(
                ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP,
                name,
                ConfigChange.newBuilder().setKey(key));
    }

    private void alterMinIsr(ConfigResourceType type, String name, OptionalInt minIsr) {
        ConfigChange.Builder change = ConfigChange.newBuilder().setKey(TopicConfigKey.MIN_INSYNC_REPLICAS.key());
        minIsr.ifPresent(value -> change.setValue(Integer.toString(value)));
        alter(type, name, change);
    }

    private void alter(ConfigResourceType type, String name, ConfigChange.Builder change) {
        AdministrativeOperation.Builder operation = AdministrativeOperation.newBuilder();
        operation
                .getAlterConfigsBuilder()
                .addAlterationsBuilder()
                .setResource(ConfigResource.newBuilder().setType(type).setName(name))
                .addChanges(change);
        administer(operation);
    }

    /**
     * Reassigns a partition.
     *
     * @param target the new replicas; empty cancels the reassignment in progress
     */
    public void reassign(String topic, int partition, List<Integer> target) {
        administer(AdministrativeOperation.newBuilder()
                .setAlterPartitionReassignments(AlterPartitionReassignmentsRequest.newBuilder()
                        .addReassignments(PartitionReassignment.newBuilder()
                                .setTopic(topic)
                                .setPartition(partition)
                                .addAllTarget(target))));
    }

    /** Sets auto.balance.enable, with this timeout for brokers that are down. */
    public void enableAutoBalance(int timeoutMs, int movesMax) {
        var operation = AdministrativeOperation.newBuilder();
        var alteration = operation.getAlterConfigsBuilder().addAlterationsBuilder();
        alteration.getResourceBuilder().setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER);
        alteration.addChangesBuilder().setKey("auto.balance.enable").setValue("true");
        alteration.addChangesBuilder().setKey("auto.balance.broker.timeout.ms").setValue("" + timeoutMs);
        alteration.addChangesBuilder().setKey("auto.balance.max.moves").setValue("" + movesMax);
        administer(operation);
    }

    public void rebalance() {
        administer(AdministrativeOperation.newBuilder().setRebalance(RebalanceRequest.getDefaultInstance()));
    }

    /** Requests a preferred leader election for every partition. */
    public void electPreferred() {
        administer(AdministrativeOperation.newBuilder()
                .setElectLeaders(ElectLeadersRequest.newBuilder()
                        .setType(ElectionType.ELECTION_TYPE_PREFERRED)
                        .setEveryPartition(true)));
    }

    /** Adds or removes an ACL, a credential and a quota of one user. */
    public void setUser(String name, boolean present) {
        var acl = SecurityMessages.toMessage(new Acl(
                new ResourcePattern(Resource.Type.TOPIC, true, name),
                Acl.USER + name,
                Acl.ANY_HOST,
                AclOperation.READ,
                true));
        byte[] key = name.getBytes(StandardCharsets.UTF_8);
        var credential = new ScramCredentialSet(
                new ScramUser(name, ScramMechanism.SCRAM_SHA_256),
                Optional.of(new ScramCredential(ScramCredential.ITERATIONS_MIN, key, key, key))
                        .filter(any -> present));
        SecurityOperation.Builder change = SecurityOperation.newBuilder()
                .addCredentials(SecurityMessages.toMessage(credential))
                .addQuotas(SecurityMessages.toMessage(
                        new QuotaKey(name, "", QuotaKey.Type.MAX_CONNECTIONS),
                        present ? Optional.of(1L) : Optional.empty()));
        administer(AdministrativeOperation.newBuilder()
                .setAlterSecurity(present ? change.addCreateAcls(acl) : change.addDeleteFilters(acl)));
    }

    public void administer(AdministrativeOperation.Builder operation) {
        submit(Command.newBuilder().setAdminister(operation));
    }

    private void work() {
        for (Wanted topic : wanted.values()) {
            boolean missing =
                    committed.get().topics().named(topic.plan().name()).isEmpty();
            if (missing && world.nowNanos() >= topic.sinceNanos() && enoughBrokers(topic.plan())) {
                create(topic.plan());
            }
        }
        overrides.forEach(
                (name, configs) -> committed.get().topics().named(name).ifPresent(topic -> alter(topic, configs)));
        if (world.seed() % CODEC_SEED_INTERVAL == 0
                && committed.get().featureLevel() >= FeatureRange.TOPIC_COMPRESSION) {
            committed.get().brokers().byId().keySet().forEach(this::setCodec);
        }
        world.at(PAUSE_NANOS, this::work);
    }

    /** The brokers' codecs differ, so that a retry at a new leader gets another one than the stored batch has. */
    private void setCodec(int broker) {
        String key = TopicConfigKey.COMPRESSION_TYPE.key();
        if (!committed.get().brokerConfigs().of(broker).containsKey(key)) {
            alter(
                    ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER,
                    Integer.toString(broker),
                    ConfigChange.newBuilder().setKey(key).setValue(CODECS.get(broker % CODECS.size())));
        }
    }

    private void alter(TopicImage topic, Map<String, String> configs) {
        if (!topic.configs().entrySet().containsAll(configs.entrySet())) {
            var alter = AlterTopicConfigsCommand.newBuilder().setTopicId(Ids.bytes(topic.id()));
            configs.forEach(
                    (key, value) -> alter.addChangesBuilder().setKey(key).setValue(value));
            submit(Command.newBuilder().setAlterTopicConfigs(alter));
        }
    }

    private boolean enoughBrokers(TopicPlan plan) {
        return committed.get().brokers().all().size() >= plan.replicas();
    }

    private void create(TopicPlan plan) {
        submit(Command.newBuilder()
                .setCreateTopics(CreateTopicsCommand.newBuilder()
                        .setDefaults(TopicDefaults.newBuilder().setPartitions(1))
                        .addTopics(TopicToCreate.newBuilder()
                                .setName(plan.name())
                                .setId(Ids.bytes(new TopicId(new UUID(random.nextLong(), random.nextLong()))))
                                .setPartitions(plan.partitions())
                                .setReplicationFactor(plan.replicas())
                                .putAllConfigs(plan.configs())
                                .putAllConfigs(overrides.getOrDefault(plan.name(), Map.of())))));
    }

    /** Submits the command on every node; only the active controller, if there is one, accepts it. */
    private void submit(Command.Builder command) {
        command.setNowMs(OsProcess.WALL_MS + world.nowNanos() / World.MS).setSeed(random.nextLong());
        Command made = command.build();
        for (Node node : nodes) {
            NodeWiring run = node.run();
            if (run != null) {
                run.at(0, () -> run.submit(made));
            }
        }
    }
}
