package io.flotilla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.ArchRule;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Shows that each architecture rule rejects a violation, and that selected exceptions are accepted. */
class RuleViolationsTest {
    private static final Pattern TYPE = Pattern.compile("package ([a-z.]+);.*?class (\\w+)");

    private static final JavaCompiler COMPILER = ToolProvider.getSystemJavaCompiler();
    /** Shared, because it reads the index of every jar on the class path once. */
    private static final StandardJavaFileManager DISK = COMPILER.getStandardFileManager(null, Locale.ROOT, null);

    @TempDir
    Path classes;

    @AfterAll
    static void close() throws IOException {
        DISK.close();
    }

    @Test
    void packageCycleIsRejected() throws IOException {
        assertRejected(
                ImportRules.NO_PACKAGE_CYCLES,
                "package io.flotilla.broker.storage; public class Log { io.flotilla.broker.request.rpc.Rpc rpc; }",
                "package io.flotilla.broker.request.rpc; public class Rpc { io.flotilla.broker.storage.Log log; }");
    }

    @Test
    void adapterThatImportsPartitionIsRejected() throws IOException {
        assertRejected(
                ImportRules.ADAPTERS_USE_THE_REQUEST_LAYER,
                "package io.flotilla.broker.request.rpc.data;"
                        + " class Stream { io.flotilla.broker.replication.partition.Partition log; }");
    }

    @Test
    void coordinatorRuntimeThatImportsASpecificCoordinatorIsRejected() throws IOException {
        assertRejected(
                ImportRules.COORDINATOR_RUNTIME_KNOWS_NO_FEATURE,
                "package io.flotilla.broker.coordinator.share; public class Queue {}",
                "package io.flotilla.broker.coordinator.runtime;"
                        + " class Shard { io.flotilla.broker.coordinator.share.Queue q; }");
    }

    @ParameterizedTest
    @CsvSource({
        "coordinator, request",
        "remote, coordinator",
        "membership, remote",
        "replication, membership",
        "replication, request",
        "peer, replication",
        "storage, peer",
        "storage, replication",
        "loop, storage"
    })
    void brokerPackageThatImportsAHigherOneIsRejected(String lower, String higher) throws IOException {
        assertRejected(ImportRules.BROKER_LAYERS, brokerDependency(lower, higher));
    }

    @Test
    void brokerPackageThatImportsALowerOneIsAccepted() throws IOException {
        assertAccepted(ImportRules.BROKER_LAYERS, brokerDependency("coordinator", "replication"));
    }

    @Test
    void brokerPackageOutsideTheLayersIsRejected() throws IOException {
        assertRejected(ImportRules.BROKER_LAYERS, "package io.flotilla.broker.misc; class Thing {}");
    }

    @Test
    void unknownRootPackageIsRejected() throws IOException {
        assertRejected(ImportRules.KNOWN_ROOTS, "package io.flotilla.misc; class Thing {}");
    }

    @Test
    void brokerThatImportsTheQuorumIsRejected() throws IOException {
        assertRejected(
                ImportRules.MODULE_LAYERS,
                "package io.flotilla.quorum.command; public class Command {}",
                "package io.flotilla.broker.storage; class Log { io.flotilla.quorum.command.Command command; }");
    }

    @Test
    void clientThatImportsTheBrokerIsRejected() throws IOException {
        assertRejected(
                ImportRules.MODULE_LAYERS,
                "package io.flotilla.broker.storage; public class Log {}",
                "package io.flotilla.client; class Reader { io.flotilla.broker.storage.Log log; }");
    }

    @Test
    void metricsLibraryInTheBrokerIsRejected() throws IOException {
        assertRejected(
                ImportRules.METRICS_IN_ONE_PACKAGE,
                "package io.flotilla.broker.storage;"
                        + " class Flusher { io.prometheus.metrics.model.snapshots.Unit unit; }");
    }

    @Test
    void kafkaClassInTheBrokerIsRejected() throws IOException {
        assertRejected(
                ImportRules.KAFKA_IN_ITS_MODULES,
                "package io.flotilla.broker.request.api; class Api { org.apache.kafka.common.Uuid id; }");
    }

    @Test
    void ratisOutsideItsPackageIsRejected() throws IOException {
        assertRejected(
                ImportRules.RATIS_IN_ONE_PACKAGE,
                "package io.flotilla.quorum.feed; class Feed { org.apache.ratis.protocol.RaftPeerId peer; }");
    }

    @Test
    void ratisInItsPackageIsAccepted() throws IOException {
        assertAccepted(
                ImportRules.RATIS_IN_ONE_PACKAGE,
                "package io.flotilla.quorum.raft; class Raft { org.apache.ratis.protocol.RaftPeerId peer; }",
                "package io.flotilla.quorum.raft.storage; class Log { org.apache.ratis.protocol.RaftPeerId peer; }",
                "package io.flotilla.quorum.feed; class Feed {}");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "package io.flotilla.broker.replication.partition; class Partition { io.grpc.Status status; }",
                "package io.flotilla.broker.replication.fetcher; class Fetcher { io.grpc.Channel channel; }",
                "package io.flotilla.client; class Reader { io.netty.buffer.ByteBuf bytes; }"
            })
    void grpcOutsideAdaptersIsRejected(String source) throws IOException {
        assertRejected(ImportRules.GRPC_AT_THE_EDGE, source);
    }

    @Test
    void grpcInAdaptersIsAccepted() throws IOException {
        assertAccepted(
                ImportRules.GRPC_AT_THE_EDGE,
                "package io.flotilla.broker.request.rpc.data; class Adapter { io.grpc.Status status; }",
                "package io.flotilla.broker.request.rpc; class FetchService { io.grpc.Status status; }",
                "package io.flotilla.broker.replication.fetcher;"
                        + " class GrpcTransport { class Call { io.grpc.Status status; } }",
                "package io.flotilla.broker.replication.fetcher; class Fetcher {}");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "package io.flotilla.broker.storage; class Log { java.nio.file.Path path; }",
                "package io.flotilla.model.disk; class Disk { java.nio.channels.FileChannel channel; }",
                "package io.flotilla.client; class Cache { Object open() { return new java.io.File(\"x\"); } }"
            })
    void fileAccessThatBypassesTheDiskInterfaceIsRejected(String source) throws IOException {
        assertRejected(ImportRules.FILES_BEHIND_THE_DISK_PORT, source);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "class A { Object o = java.util.concurrent.Executors.newCachedThreadPool(); }",
                "class A { Object o = new Thread(() -> {}); }",
                "class A extends Thread {}",
                "class A { Object o = new java.util.concurrent.ScheduledThreadPoolExecutor(1); }",
                "class A { java.util.function.Function<Runnable, Thread> threads = Thread::new; }",
                "class A { Object o = java.util.concurrent.CompletableFuture.runAsync(() -> {}); }"
            })
    void threadCreationOutsideWiringIsRejected(String type) throws IOException {
        assertRejected(ImportRules.THREADS_FROM_WIRING, "package io.flotilla.broker.replication.partition; " + type);
    }

    @Test
    void threadCreationInWiringIsAccepted() throws IOException {
        assertAccepted(
                ImportRules.THREADS_FROM_WIRING,
                "package io.flotilla.server; class Node { Thread thread = new Thread(() -> {}); }",
                "package io.flotilla.client; class ClientWiring { Thread thread = new Thread(() -> {}); }",
                "package io.flotilla.broker.replication.partition;"
                        + " class Loop { java.util.concurrent.Executor given; }");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "System.nanoTime()",
                "System.currentTimeMillis()",
                "java.time.Instant.now()",
                "java.time.Clock.systemUTC()",
                "new java.util.Date()",
                "((java.util.function.LongSupplier) System::nanoTime)"
            })
    void clockReadOutsideSystemClockIsRejected(String reading) throws IOException {
        assertRejected(
                ImportRules.TIME_FROM_THE_CLOCK_PORT,
                "package io.flotilla.server; class Node { Object now = " + reading + "; }");
    }

    @Test
    void clockReadInSystemClockIsAccepted() throws IOException {
        assertAccepted(
                ImportRules.TIME_FROM_THE_CLOCK_PORT,
                "package io.flotilla.model.time; class SystemClock { long nanos() { return System.nanoTime(); } }",
                "package io.flotilla.model.time; class Other {}");
    }

    @Test
    void generatedTypeInTheImageIsRejected() throws IOException {
        assertRejected(
                ImportRules.GENERATED_TYPES_STAY_OUT,
                "package io.flotilla.model.image; class Image { io.flotilla.proto.v1.Topic topic; }");
    }

    @Test
    void printingInTheBrokerIsRejected() throws IOException {
        assertRejected(
                ImportRules.STDOUT_ONLY_IN_COMMANDS,
                "package io.flotilla.broker.storage; class Log { void print() { System.out.println(); } }");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "java.util.concurrent.CompletableFuture<?> future",
                "java.util.concurrent.locks.Lock lock",
                "java.util.concurrent.atomic.AtomicLong counter",
                "Thread thread",
                "org.slf4j.Logger log",
                "java.net.Socket socket",
                "io.flotilla.proto.v1.Topic topic"
            })
    void impureTypeInPureCodeIsRejected(String field) throws IOException {
        assertRejected(
                PurityRules.ONLY_ALLOWED_TYPES,
                "package io.flotilla.broker.replication.isr; class Leader { " + field + "; }");
    }

    @Test
    void protobufTypesInCommandsAreAccepted() throws IOException {
        assertAccepted(
                PurityRules.ONLY_ALLOWED_TYPES,
                "package io.flotilla.quorum.command; class Create { io.flotilla.proto.v1.Topic[] topics; long[] n; }");
    }

    @Test
    void subpackagesOfPurePackagesArePure() throws IOException {
        assertRejected(
                PurityRules.ONLY_ALLOWED_TYPES,
                "package io.flotilla.broker.replication.isr.leader; class State { Thread thread; }");
    }

    @Test
    void subpackagesMayUseTheLibrariesOfTheirParent() throws IOException {
        assertAccepted(
                PurityRules.ONLY_ALLOWED_TYPES,
                "package io.flotilla.quorum.command.topic; class Create { io.flotilla.proto.v1.Topic topic; }");
    }

    @Test
    void synchronizedMethodInPureCodeIsRejected() throws IOException {
        assertRejected(
                PurityRules.NO_SYNCHRONIZED_METHODS,
                "package io.flotilla.model.id; class Id { synchronized void x() {} }");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Math.random()", "new java.util.Random()", "java.util.UUID.randomUUID()"})
    void unseededRandomnessInPureCodeIsRejected(String draw) throws IOException {
        assertRejected(
                PurityRules.NO_UNSEEDED_RANDOMNESS,
                "package io.flotilla.quorum.placement; class Placer { Object o = " + draw + "; }");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "new java.util.HashMap<String, String>()",
                "new java.util.HashSet<String>()",
                "java.util.Set.of(1, 2)",
                "java.util.Map.of(1, 2, 3, 4)",
                "java.util.Map.copyOf(new java.util.TreeMap<String, String>())",
                "java.util.stream.Stream.of(1).collect(java.util.stream.Collectors.toSet())",
                "java.util.stream.Stream.of(1).collect(java.util.stream.Collectors.groupingBy(x -> x))",
                "org.pcollections.HashTreePMap.empty()"
            })
    void unorderedCollectionInPureCodeIsRejected(String collection) throws IOException {
        assertRejected(
                PurityRules.NO_HASH_ORDER,
                "package io.flotilla.quorum.placement; class Placer { Object o = " + collection + "; }");
    }

    @Test
    void orderedCollectionsAreAccepted() throws IOException {
        assertAccepted(
                PurityRules.NO_HASH_ORDER,
                "package io.flotilla.quorum.placement; class Placer { Object[] o = {"
                        + "new java.util.LinkedHashMap<String, String>(), new java.util.TreeSet<String>(),"
                        + "java.util.Set.of(1), java.util.Map.of(1, 2), java.util.List.of(1, 2, 3)}; }");
    }

    private static String[] brokerDependency(String from, String to) {
        return new String[] {
            "package io.flotilla.broker." + to + ".part; public class Used {}",
            "package io.flotilla.broker." + from + "; class User { io.flotilla.broker." + to + ".part.Used used; }"
        };
    }

    private void assertRejected(ArchRule rule, String... sources) throws IOException {
        assertThat(violations(rule, sources)).isTrue();
    }

    private void assertAccepted(ArchRule rule, String... sources) throws IOException {
        assertThat(violations(rule, sources)).isFalse();
    }

    private boolean violations(ArchRule rule, String... sources) throws IOException {
        List<SourceText> units = Stream.of(sources)
                .map(source -> new SourceText("/" + fileOf(source), source))
                .toList();
        DISK.setLocationFromPaths(StandardLocation.CLASS_OUTPUT, List.of(classes));
        boolean compiled = COMPILER.getTask(null, DISK, null, List.of("-proc:none", "-Xlint:none"), null, units)
                .call();
        assertThat(compiled).as("the example compiles").isTrue();
        return rule.evaluate(new ClassFileImporter().importPath(classes)).hasViolation();
    }

    private static String fileOf(String source) {
        Matcher type = TYPE.matcher(source);
        assertThat(type.find()).isTrue();
        return type.group(1).replace('.', '/') + "/" + type.group(2) + ".java";
    }
}
