package io.flotilla.sim.schema;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.proto.internal.v1.SchemaRecord;
import io.flotilla.proto.v1.RegisterSchemaResponse;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.CommittedLogs;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.Violation;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.Operator;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.rpc.StubClient;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

/**
 * Runs the clients of the schema registry in a simulation, and checks their calls against the committed log. The checks
 * end when the registry's partition is first allowed to lose records.
 */
public final class SimulatedSchemas implements Predicate {
    /** Name of the count of versions that were checked for compatibility. */
    public static final String VERSIONS = "schemas: versions added";

    private static final int WRITER_HOST = 800;
    private static final int WRITERS = 3;

    private final ClientContext context;
    private final World world;
    private final CommittedLogs logs;
    private final List<StubClient> processes = new ArrayList<>();
    private final Map<String, Long> counts = new TreeMap<>();

    /** The state after each committed record. */
    private final List<RegistryState> states = new ArrayList<>(List.of(RegistryState.EMPTY));

    /** The calls that wait until {@link #states} has all that they can have seen. */
    private final List<SchemaCall> ended = new ArrayList<>();

    private final SchemaLogChecker logChecker = new SchemaLogChecker(this::increment);
    private long lastWriteNanos;
    private boolean lossy;
    private boolean behind;

    public SimulatedSchemas(ClientContext context, ClusterView cluster, Operator operator) {
        this.context = context;
        this.world = context.world();
        this.logs = new CommittedLogs(cluster);
        operator.override(InternalTopics.SCHEMAS, Map.of("segment.ms", "4000", "min.cleanable.dirty.ratio", "0.1"));
        operator.want(ValidatedTopic.PLAN); // its creation is refused until the upgrade
        operator.override(ValidatedTopic.PLAN.name(), Map.of("confluent.value.schema.validation", "true"));
        for (int i = 0; i < WRITERS; i++) {
            newClient("schema-writer" + i).writeForever();
        }
        for (int i = 0; i < context.bootstrap().size(); i++) {
            newClient("schema-reader" + i).readForever(i);
        }
        newClient("schema-publisher").publishForever();
    }

    private SchemaClient newClient(String name) {
        var process = new StubClient(context.wire(), context.bootstrap(), WRITER_HOST + processes.size(), name);
        processes.add(process);
        return new SchemaClient(process, name, new Calls(), this::latest);
    }

    /**
     * Whether the host's client writes. Cut off from a deposed leader, it leaves that one free to serve stale reads.
     */
    public static boolean isWriter(int host) {
        return host >= WRITER_HOST && host < WRITER_HOST + WRITERS;
    }

    public IntStream hosts() {
        return processes.stream().mapToInt(client -> client.process().node());
    }

    private RegistryState latest() {
        return states.get(states.size() - 1);
    }

    private final class Calls implements SchemaClient.Listener {
        @Override
        public SchemaCall onStart(Message request) {
            var call = new SchemaCall(request, states.size() - 1);
            logChecker.onStart(call);
            return call;
        }

        @Override
        public void onEnd(String client, SchemaCall call) {
            world.trace().say(client, "%s", call);
            if (call.response instanceof RegisterSchemaResponse added && added.getCreated()) {
                lastWriteNanos = world.nowNanos();
            }
            ended.add(call);
            poll();
        }
    }

    @Override
    public void afterEvent(ClusterView cluster, EventChanges changed) {
        poll();
    }

    @Override
    public void wholeLogs(ClusterView cluster) {
        poll();
    }

    private void poll() {
        logs.partitionOf(InternalTopics.SCHEMAS, "").ifPresent(partition -> {
            logs.poll(partition).forEach(this::onCommitted);
            lossy = !logs.isIntact(partition);
            behind = logs.history(partition).isBehind();
        });
        if (!lossy && !behind) {
            ended.forEach(this::check);
            ended.clear();
            logs.partitionOf(ValidatedTopic.PLAN.name(), "")
                    .ifPresent(partition -> logs.poll(partition)
                            .forEach(batch -> ValidatedTopic.check(batch, states, this::increment)));
        }
    }

    private void onCommitted(StoredBatch batch) {
        RecordReader reader = RecordReader.of(batch.view());
        while (reader.next()) {
            SchemaRecord record;
            try {
                record = SchemaRecord.parseFrom(reader.valueBytes());
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalStateException(e);
            }
            world.trace().say("schemas", "offset %d is %s", reader.offset(), SchemaCall.text(record));
            logChecker.check(latest(), record);
            states.add(latest().plus(record));
        }
    }

    private void check(SchemaCall call) {
        call.settled = call.error == null; // the network may repeat a request that was refused
        // LevelEnforced checks the refusals before an upgrade.
        if (call.error != null && (call.error.code().mayPass() || call.error.code() == ErrorCode.UNSUPPORTED_VERSION)) {
            return;
        }
        if (states.subList(call.firstState, states.size()).stream()
                .noneMatch(state -> SchemaResponses.agree(call, state))) {
            throw new Violation(
                    "SchemasLinearizable",
                    call + " agrees with no state after " + call.firstState + " to " + (states.size() - 1)
                            + " records");
        }
        increment(
                ValidatedTopic.isRejected(call)
                        ? "schemas: records rejected"
                        : call.error == null ? "schemas: responses checked" : "schemas: " + call.error.code());
    }

    /** Describes the lack of a new version since the given time, unless the registry may have lost records. */
    public Optional<String> unwritten(long sinceNanos) {
        return lossy || lastWriteNanos > sinceNanos ? Optional.empty() : Optional.of("no registration succeeds");
    }

    public void kill() {
        processes.forEach(StubClient::kill);
    }

    private void increment(String name) {
        counts.merge(name, 1L, Long::sum);
    }

    public void count(BiConsumer<String, Long> count) {
        counts.forEach(count);
    }
}
