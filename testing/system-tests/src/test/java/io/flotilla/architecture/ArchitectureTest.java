package io.flotilla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Checks the import and purity rules on the main classes of all modules. */
class ArchitectureTest {
    private static JavaClasses classes;

    /** Packages that must contain classes, because a rule about an empty package would pass vacuously. */
    private static final List<String> EXPECTED = List.of(
            "io.flotilla.proto.v1",
            "io.flotilla.proto.internal.v1",
            "io.flotilla.model.id",
            "io.flotilla.model.record",
            "io.flotilla.model.record.payload",
            "io.flotilla.model.image",
            "io.flotilla.model.delta",
            "io.flotilla.model.error",
            "io.flotilla.model.time",
            "io.flotilla.model.disk",
            "io.flotilla.model.call",
            "io.flotilla.model.wire",
            "io.flotilla.schema.avro",
            "io.flotilla.schema.json",
            "io.flotilla.schema.protobuf",
            "io.flotilla.quorum.log",
            "io.flotilla.quorum.command",
            "io.flotilla.quorum.placement",
            "io.flotilla.quorum.liveness",
            "io.flotilla.quorum.raft",
            "io.flotilla.quorum.feed",
            "io.flotilla.quorum.rpc",
            "io.flotilla.broker.request.api",
            "io.flotilla.broker.replication.replica",
            "io.flotilla.broker.request.rpc",
            "io.flotilla.broker.replication.partition",
            "io.flotilla.broker.replication.isr",
            "io.flotilla.broker.coordinator.group.core",
            "io.flotilla.broker.coordinator.group.core.assignor",
            "io.flotilla.broker.coordinator.group.core.request",
            "io.flotilla.broker.coordinator.group",
            "io.flotilla.broker.coordinator.runtime",
            "io.flotilla.broker.storage",
            "io.flotilla.broker.storage.disk",
            "io.flotilla.broker.replication.fetcher",
            "io.flotilla.broker.membership.metadata",
            "io.flotilla.broker.membership.registration",
            "io.flotilla.client",
            "io.flotilla.client.internal.batch",
            "io.flotilla.client.internal.fetch",
            "io.flotilla.client.internal.group",
            "io.flotilla.client.internal.routing",
            "io.flotilla.client.internal.rpc",
            "io.flotilla.gateway.publish",
            "io.flotilla.gateway.consume",
            "io.flotilla.kafka.api",
            "io.flotilla.kafka.rpc",
            "io.flotilla.server",
            "io.flotilla.server.http",
            "io.flotilla.server.metrics",
            "io.flotilla.testkit",
            "io.flotilla.cli");

    @BeforeAll
    static void importClasses() {
        classes = Reactor.mainClasses();
    }

    /** They take much of the heap, which later tests in this JVM need. */
    @AfterAll
    static void releaseClasses() {
        classes = null;
    }

    @Test
    void everyPackageWithSourcesIsScanned() {
        assertThat(Reactor.packagesOf(classes))
                .contains("io.flotilla.proto.v1", "io.flotilla.proto.internal.v1")
                .containsAll(Reactor.sourcePackages());
    }

    @Test
    void everyExpectedPackageHasClasses() {
        assertThat(Reactor.packagesOf(classes)).containsAll(EXPECTED);
    }

    @Test
    void parentPomListsEveryExpectedModule() {
        assertThat(Reactor.modules())
                .extracting(Path::getFileName)
                .extracting(Path::toString)
                .contains(
                        "proto",
                        "model",
                        "test-support",
                        "schema",
                        "metadata-quorum",
                        "broker",
                        "client",
                        "gateway",
                        "kafka-protocol",
                        "mirror",
                        "server",
                        "test-kit",
                        "cli",
                        "bench",
                        "examples",
                        "simulator",
                        "chaos-tests",
                        "system-tests");
    }

    @Test
    void packagesAreFreeOfCycles() {
        ImportRules.NO_PACKAGE_CYCLES.check(classes);
    }

    @Test
    void coordinatorsTakeNoSettingsFromTheFile() {
        ImportRules.CLUSTER_KEYS_NOT_FROM_THE_FILE.check(classes);
    }

    @Test
    void everyClassLivesUnderAKnownRoot() {
        ImportRules.KNOWN_ROOTS.check(classes);
    }

    @Test
    void onlyTheKafkaModulesAndLoadGeneratorsImportKafkaClasses() {
        ImportRules.KAFKA_IN_ITS_MODULES.check(classes);
    }

    @Test
    void modulesDependOnlyOnLowerLayers() {
        ImportRules.MODULE_LAYERS.check(classes);
    }

    @Test
    void onePackageImportsRatis() {
        ImportRules.RATIS_IN_ONE_PACKAGE.check(classes);
    }

    @Test
    void onePackageImportsTheMetricsLibrary() {
        ImportRules.METRICS_IN_ONE_PACKAGE.check(classes);
    }

    @Test
    void onlyAdaptersImportGrpc() {
        ImportRules.GRPC_AT_THE_EDGE.check(classes);
    }

    @Test
    void clientAdaptersUseTheRequestLayer() {
        ImportRules.ADAPTERS_USE_THE_REQUEST_LAYER.check(classes);
    }

    @Test
    void brokerPackagesDependOneWay() {
        ImportRules.BROKER_LAYERS.check(classes);
    }

    @Test
    void coordinatorRuntimeImportsNoSpecificCoordinator() {
        ImportRules.COORDINATOR_RUNTIME_KNOWS_NO_FEATURE.check(classes);
    }

    @Test
    void onlyTheDiskImplementationAndListedPackagesAccessFiles() {
        ImportRules.FILES_BEHIND_THE_DISK_PORT.check(classes);
    }

    @Test
    void onlyWiringClassesAndApplicationsCreateThreads() {
        ImportRules.THREADS_FROM_WIRING.check(classes);
    }

    @Test
    void onlySystemClockReadsTheMachinesClock() {
        ImportRules.TIME_FROM_THE_CLOCK_PORT.check(classes);
    }

    @Test
    void metadataIsrAndLogClassesImportNoProtobufTypes() {
        ImportRules.GENERATED_TYPES_STAY_OUT.check(classes);
    }

    @Test
    void onlyCommandsPrintToStdout() {
        ImportRules.STDOUT_ONLY_IN_COMMANDS.check(classes);
    }

    @Test
    void pureCodeUsesOnlyAllowedTypes() {
        PurityRules.ONLY_ALLOWED_TYPES.check(classes);
    }

    @Test
    void pureCodeHasNoSynchronizedMethods() {
        PurityRules.NO_SYNCHRONIZED_METHODS.check(classes);
    }

    @Test
    void pureCodeUsesNoUnseededRandomness() {
        PurityRules.NO_UNSEEDED_RANDOMNESS.check(classes);
    }

    @Test
    void pureCodeUsesOnlyOrderedCollections() {
        PurityRules.NO_HASH_ORDER.check(classes);
    }
}
