package io.flotilla.sim.source;

import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.mirror.source.Credentials;
import io.flotilla.mirror.source.SourceAdmin;
import io.flotilla.mirror.source.SourceErrors;
import io.flotilla.mirror.source.Sources;
import io.flotilla.mirror.source.Task;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.node.Environment;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;
import org.apache.kafka.common.requests.MetadataResponse;

/**
 * A Kafka cluster of two brokers, one topic and three groups. Like an old version, it has no topic ids and reports no
 * diverging epochs, so a mirror must notice a truncation by comparing records.
 */
public final class ModelSource {
    public static final String CLUSTER_ID = "source-cluster";
    public static final String BOOTSTRAP_SERVERS = "source:1";
    public static final String TOPIC = "upstream";

    /** The network host of both brokers. */
    public static final int HOST = 1_200;

    private static final int BROKERS = 2;
    private static final int POLL_MS = 100;
    private static final int RESPONSE_BYTES_MAX = 10_000;

    private final Links links;
    private final Random random;
    private final List<SourceLog> partitions = List.of(new SourceLog(), new SourceLog());
    private final List<SourceGroup> groups =
            List.of(new SourceGroup("billing"), new SourceGroup("audit"), new SourceGroup("search"));
    private final Random adminRandom;
    private boolean listed;
    private boolean healed;

    public ModelSource(World world, Links links) {
        this.links = links;
        this.random = world.random("source");
        this.adminRandom = world.random("source admin");
    }

    /** Creates the source that the nodes reach from their next start. */
    public static ModelSource install(Environment env) {
        var source = new ModelSource(env.world(), env.network().links());
        env.network().sources().set(source::portOf);
        return source;
    }

    public List<SourceLog> partitions() {
        return partitions;
    }

    public List<SourceGroup> groups() {
        return groups;
    }

    /** As in Kafka, an unknown group is empty. */
    public SourceGroup group(String id) {
        return groups.stream()
                .filter(group -> group.id().equals(id))
                .findFirst()
                .orElseGet(() -> new SourceGroup(id));
    }

    /** Until this call the admin API omits the topic, so that a run can choose the id and the replicas of its copy. */
    public void listTopic() {
        listed = true;
    }

    public boolean isListed() {
        return listed;
    }

    /** Ends the random faults of the admin API. */
    public void heal() {
        healed = true;
    }

    boolean isHealed() {
        return healed;
    }

    List<String> listedTopics() {
        return listed ? List.of(TOPIC) : List.of();
    }

    /** The port through which a broker's process reaches this cluster. */
    public Sources portOf(OsProcess process) {
        return new Sources() {
            @Override
            public Credentials credentials(String bootstrapServers) {
                return new Credentials("none", Map.of());
            }

            @Override
            public Connection connect(String bootstrapServers, Endpoint broker, MemoryPool memory) {
                return new Session(process, memory);
            }

            @Override
            public CompletableFuture<SourceAdmin> open(String bootstrapServers, MemoryPool memory, Task task) {
                return new ModelAdmin(ModelSource.this, links, adminRandom, process, task).open();
            }

            @Override
            public Admin admin(String bootstrapServers, MemoryPool memory) {
                throw SourceErrors.exception("the model source has no blocking admin client");
            }
        };
    }

    private MetadataResponse metadata(short version) {
        var data = new MetadataResponseData().setClusterId(CLUSTER_ID);
        for (int id = 1; id <= BROKERS; id++) {
            data.brokers()
                    .add(new MetadataResponseBroker()
                            .setNodeId(id)
                            .setHost("source")
                            .setPort(id));
        }
        var topic = new MetadataResponseTopic().setName(TOPIC);
        for (SourceLog log : partitions) {
            topic.partitions()
                    .add(new MetadataResponsePartition()
                            .setPartitionIndex(partitions.indexOf(log))
                            .setLeaderEpoch(log.leaderEpoch())
                            .setLeaderId(1 + log.leaderEpoch() % BROKERS));
        }
        data.topics().add(topic);
        return new MetadataResponse(data, version);
    }

    private ListOffsetsResponse offsets(ListOffsetsRequest request) {
        var topic = new ListOffsetsTopicResponse().setName(TOPIC);
        for (var asked : request.topics().get(0).partitions()) {
            SourceLog log = partitions.get(asked.partitionIndex());
            topic.partitions()
                    .add(new ListOffsetsPartitionResponse()
                            .setPartitionIndex(asked.partitionIndex())
                            .setOffset(
                                    asked.timestamp() == ListOffsetsRequest.EARLIEST_TIMESTAMP
                                            ? log.start()
                                            : log.end()));
        }
        return new ListOffsetsResponse(new ListOffsetsResponseData().setTopics(List.of(topic)));
    }

    private PartitionData read(FetchPartition asked) {
        SourceLog log = partitions.get(asked.partition());
        PartitionData data = asked.currentLeaderEpoch() == log.leaderEpoch()
                ? log.read(asked.fetchOffset(), Math.min(asked.partitionMaxBytes(), random.nextInt(2_000)))
                : new PartitionData().setErrorCode(Errors.FENCED_LEADER_EPOCH.code());
        return data.setPartitionIndex(asked.partition());
    }

    private static boolean isTooLarge(FetchResponse response) {
        return response.data().responses().get(0).partitions().stream()
                        .mapToInt(FetchResponse::recordsSize)
                        .sum()
                > RESPONSE_BYTES_MAX;
    }

    private static boolean endsWait(PartitionData data) {
        return data.errorCode() != Errors.NONE.code() || FetchResponse.recordsSize(data) > 0;
    }

    /** A connection. Three in four are granted a fetch session (KIP-227). */
    private final class Session implements Sources.Connection {
        private final OsProcess process;
        private final MemoryPool memory;
        private final int id = random.nextInt(4);
        private final Map<Integer, FetchPartition> fetched = new TreeMap<>();

        /** The log start and high watermark that each partition last reported. */
        private final Map<Integer, List<Long>> reported = new TreeMap<>();

        Session(OsProcess process, MemoryPool memory) {
            this.process = process;
            this.memory = memory;
        }

        @Override
        public CompletableFuture<Sources.Response> send(AbstractRequest.Builder<?> builder) {
            AbstractRequest request = builder.build();
            var result = new CompletableFuture<Sources.Response>();
            Consumer<AbstractResponse> respond = body -> process.at(links.delayNanos(HOST, process.node()), () -> {
                if (body instanceof FetchResponse fetch && isTooLarge(fetch)) {
                    result.completeExceptionally(
                            FlotillaError.notApplied(ErrorCode.MESSAGE_TOO_LARGE, "the response is too large")
                                    .exception());
                } else if (links.isOpenBothWays(HOST, process.node()) && random.nextInt(200) > 0) {
                    result.complete(new Sources.Response(body, request.version(), memory.emptyLease()));
                } else {
                    result.completeExceptionally(SourceErrors.exception("the connection was closed"));
                }
            });
            process.at(links.delayNanos(process.node(), HOST), () -> {
                if (request instanceof FetchRequest fetch) {
                    update(fetch.data());
                    poll(fetch.maxWait(), respond);
                } else {
                    respond.accept(
                            request instanceof ListOffsetsRequest list ? offsets(list) : metadata(request.version()));
                }
            });
            return result;
        }

        private void update(FetchRequestData request) {
            if (request.sessionEpoch() <= 0) {
                fetched.clear();
                reported.clear();
            }
            request.topics().forEach(topic -> topic.partitions().forEach(one -> fetched.put(one.partition(), one)));
            request.forgottenTopicsData().forEach(topic -> topic.partitions().forEach(fetched::remove));
            reported.keySet().retainAll(fetched.keySet());
        }

        private void poll(int waitMs, Consumer<AbstractResponse> respond) {
            List<PartitionData> results =
                    fetched.values().stream().map(ModelSource.this::read).toList();
            if (waitMs > 0 && results.stream().noneMatch(ModelSource::endsWait)) {
                process.at(Math.min(waitMs, POLL_MS) * World.MS, () -> poll(waitMs - POLL_MS, respond));
                return;
            }
            var topic = new FetchableTopicResponse().setTopic(TOPIC);
            for (PartitionData data : results) {
                List<Long> offsets = List.of(data.logStartOffset(), data.highWatermark());
                if (!offsets.equals(reported.put(data.partitionIndex(), offsets)) || endsWait(data)) {
                    topic.partitions().add(data);
                }
            }
            respond.accept(
                    FetchResponse.of(new FetchResponseData().setSessionId(id).setResponses(List.of(topic))));
        }

        @Override
        public void close() {}
    }
}
