package io.flotilla.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.CompositeArchRule;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The dependency rules. Each rule lists all of its exceptions in its own predicate. */
final class ImportRules {
    private static final Set<String> FILE_CLASSES =
            Set.of("File", "FileInputStream", "FileOutputStream", "FileReader", "FileWriter", "RandomAccessFile");

    /** The broker's packages. Each may depend only on those after it. */
    private static final List<String> BROKER_PACKAGES =
            List.of("request", "coordinator", "remote", "membership", "replication", "peer", "storage", "loop");

    private ImportRules() {}

    static final ArchRule NO_PACKAGE_CYCLES = slices().matching("io.flotilla.(**)")
            .should()
            .beFreeOfCycles()
            .because("packages in a cycle cannot be understood or changed separately");

    static final ArchRule CLUSTER_KEYS_NOT_FROM_THE_FILE = noClasses()
            .that()
            .resideOutsideOfPackage("io.flotilla.server.config..")
            .should()
            .accessTargetWhere(describe(
                    "it is a coordinator's settings in NodeConfig",
                    (JavaAccess<?> access) ->
                            access.getTargetOwner().getName().equals("io.flotilla.server.config.NodeConfig")
                                    && Set.of("groups", "transactions", "kv").contains(access.getName())))
            .because("only EffectiveConfig has the cluster's values");

    static final ArchRule KNOWN_ROOTS = classes()
            .should()
            .resideInAnyPackage(
                    "io.flotilla.proto..",
                    "io.flotilla.model..",
                    "io.flotilla.schema..",
                    "io.flotilla.quorum..",
                    "io.flotilla.broker..",
                    "io.flotilla.client..",
                    "io.flotilla.gateway..",
                    "io.flotilla.kafka..",
                    "io.flotilla.mirror..",
                    "io.flotilla.server..",
                    "io.flotilla.testkit..",
                    "io.flotilla.cli..",
                    "io.flotilla.chaos..",
                    "io.flotilla.example..",
                    "io.flotilla.bench..",
                    "io.flotilla.sim..",
                    "io.flotilla.testsupport..")
            .because("the layer rule covers only these roots");

    static final ArchRule MODULE_LAYERS = layeredArchitecture()
            .consideringOnlyDependenciesInLayers()
            .withOptionalLayers(true)
            .layer("proto")
            .definedBy("io.flotilla.proto..")
            .layer("model")
            .definedBy("io.flotilla.model..")
            .layer("schema")
            .definedBy("io.flotilla.schema..")
            .layer("quorum")
            .definedBy("io.flotilla.quorum..")
            .layer("broker")
            .definedBy("io.flotilla.broker..")
            .layer("client")
            .definedBy("io.flotilla.client..")
            .layer("gateway")
            .definedBy("io.flotilla.gateway..")
            .layer("kafka")
            .definedBy("io.flotilla.kafka..")
            .layer("mirror")
            .definedBy("io.flotilla.mirror..")
            .layer("server")
            .definedBy("io.flotilla.server..")
            .layer("testkit")
            .definedBy("io.flotilla.testkit..")
            .layer("cli")
            .definedBy("io.flotilla.cli..")
            .layer("tests")
            .definedBy(
                    "io.flotilla.chaos..",
                    "io.flotilla.example..",
                    "io.flotilla.bench..",
                    "io.flotilla.sim..",
                    "io.flotilla.testsupport..")
            .whereLayer("proto")
            .mayNotAccessAnyLayer()
            .whereLayer("model")
            .mayOnlyAccessLayers("proto")
            .whereLayer("schema")
            .mayOnlyAccessLayers("model")
            .whereLayer("quorum")
            .mayOnlyAccessLayers("proto", "model")
            .whereLayer("broker")
            .mayOnlyAccessLayers("proto", "model")
            .whereLayer("client")
            .mayOnlyAccessLayers("proto", "model")
            .whereLayer("gateway")
            .mayOnlyAccessLayers("proto", "model", "schema", "broker", "client")
            .whereLayer("kafka")
            .mayOnlyAccessLayers("proto", "model", "broker")
            .whereLayer("mirror")
            .mayOnlyAccessLayers("proto", "model", "broker", "gateway", "kafka")
            .whereLayer("server")
            .mayOnlyAccessLayers("proto", "model", "schema", "quorum", "broker", "client", "gateway", "kafka", "mirror")
            .whereLayer("testkit")
            .mayOnlyAccessLayers("model", "client", "server")
            .whereLayer("cli")
            .mayOnlyAccessLayers("proto", "model", "schema", "quorum", "broker", "client", "mirror", "server")
            .whereLayer("tests")
            .mayNotBeAccessedByAnyLayer()
            .because("brokers, controllers and clients interact only over the network");

    static final ArchRule RATIS_IN_ONE_PACKAGE = noClasses()
            .that()
            .resideOutsideOfPackage("io.flotilla.quorum.raft..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.apache.ratis..")
            .because("all use of Ratis and its workarounds belongs in one package");

    static final ArchRule KAFKA_IN_ITS_MODULES = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "io.flotilla.kafka..",
                    "io.flotilla.mirror..",
                    "io.flotilla.cli.carry", // checks that Kafka's own clients work
                    "io.flotilla.bench..",
                    "io.flotilla.chaos.workload")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.apache.kafka..")
            .because("Kafka's codecs are internal classes that move between versions");

    static final ArchRule METRICS_IN_ONE_PACKAGE = noClasses()
            .that()
            .resideOutsideOfPackage("io.flotilla.server.metrics")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.prometheus..", "io.micrometer..")
            .because("components report values and events without depending on a metrics library");

    static final ArchRule GRPC_AT_THE_EDGE = noClasses()
            .that(describe(
                    "are not stubs, rpc packages, model.wire, Grpc* adapters, server or *Wiring",
                    type -> !mayUseGrpc(type)))
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.grpc..", "io.netty..")
            .because("decisions and logs must run in the simulator, which has no network");

    static final ArchRule ADAPTERS_USE_THE_REQUEST_LAYER = noClasses()
            .that()
            .resideInAnyPackage(
                    "io.flotilla.broker.request.rpc..",
                    "io.flotilla.gateway..",
                    "io.flotilla.kafka..",
                    "io.flotilla.mirror..")
            .and()
            .resideOutsideOfPackage("io.flotilla.broker.request.rpc.replication..")
            .should()
            .dependOnClassesThat()
            .haveFullyQualifiedName("io.flotilla.broker.replication.partition.Partition")
            .because("every client protocol must pass through broker.request.api");

    static final ArchRule BROKER_LAYERS = brokerLayers()
            .because("a package can be understood without those above it, and tools open logs without a broker");

    /** An allowlist, so that the runtime cannot import a coordinator that is added later either. */
    static final ArchRule COORDINATOR_RUNTIME_KNOWS_NO_FEATURE = classes()
            .that()
            .resideInAPackage("io.flotilla.broker.coordinator.runtime..")
            .should()
            .onlyDependOnClassesThat()
            .resideInAnyPackage(
                    "java..",
                    "org.jspecify..",
                    "org.pcollections..",
                    "org.slf4j..",
                    "io.flotilla.model..",
                    "io.flotilla.broker.coordinator.runtime..",
                    "io.flotilla.broker.storage..",
                    "io.flotilla.broker.loop..",
                    "io.flotilla.broker.replication.partition..")
            .because("every coordinator shares the runtime, and plugs in through CoordinatorStateMachine");

    static final ArchRule FILES_BEHIND_THE_DISK_PORT = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "io.flotilla.broker.storage.disk", // the real Disk
                    "io.flotilla.quorum.raft..", // Ratis keeps its own files
                    "io.flotilla.client.internal.security", // reads key stores and tokens
                    "io.flotilla.server..", // reads server.properties, checks directories before start
                    "io.flotilla.cli..", // reads the user's input files
                    "io.flotilla.testkit..", // creates and deletes node directories
                    "io.flotilla.example..", // opens a database
                    "io.flotilla.sim.cli..", // reads mutants and seeds
                    "io.flotilla.chaos..", // reads and writes histories and node files
                    "io.flotilla.bench..") // reads and writes results
            .and()
            .areNotAssignableTo("io.netty.channel.FileRegion") // sendfile needs the real Disk's descriptor
            .should()
            .dependOnClassesThat(describe("touch files", ImportRules::touchesFiles))
            .because("the simulator can lose, tear and corrupt only what goes through the Disk port");

    static final ArchRule THREADS_FROM_WIRING = noClasses()
            .that(describe(
                    "are neither a process (server, testkit, cli, chaos, bench) nor wiring (a class named *Wiring)",
                    type -> !isProcess(type) && !isWiring(type)))
            .should()
            .accessTargetWhere(described("start threads", ImportRules::startsThreads))
            .because("the creator of a thread must stop it; other classes are given an executor");

    static final ArchRule TIME_FROM_THE_CLOCK_PORT = noClasses()
            .that()
            .doNotHaveFullyQualifiedName("io.flotilla.model.time.SystemClock")
            .should()
            .accessTargetWhere(described("read the machine's clock", ImportRules::readsTheClock))
            .because("time is an argument, so that a test and the simulator can set it");

    static final ArchRule GENERATED_TYPES_STAY_OUT = noClasses()
            .that()
            .resideInAnyPackage(
                    "io.flotilla.model.image..",
                    "io.flotilla.model.delta..",
                    "io.flotilla.broker.replication.isr..",
                    "io.flotilla.broker.storage..")
            .and()
            .resideOutsideOfPackage("io.flotilla.broker.storage.trash") // its entries are stored as messages
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.flotilla.proto..", "com.google.protobuf..")
            .because("state and logs must not depend on the schema; io.flotilla.model.wire translates");

    static final ArchRule STDOUT_ONLY_IN_COMMANDS = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "io.flotilla.cli..", "io.flotilla.sim.cli..", "io.flotilla.chaos..", "io.flotilla.bench..")
            .should()
            .accessTargetWhere(described(
                    "print to standard output", access -> isMember(access, "java.lang.System", Set.of("out"))))
            .because("libraries and servers log; only commands print");

    static DescribedPredicate<JavaAccess<?>> described(String text, Predicate<JavaAccess<?>> test) {
        return describe(text, test);
    }

    static boolean isMember(JavaAccess<?> access, String owner, Set<String> names) {
        return access.getTargetOwner().getName().equals(owner)
                && names.contains(access.getTarget().getName());
    }

    /** Also rejects a broker class outside the listed packages, through which a cycle could pass. */
    private static ArchRule brokerLayers() {
        List<String> packages = BROKER_PACKAGES.stream()
                .map(name -> "io.flotilla.broker." + name + "..")
                .toList();
        CompositeArchRule rule = CompositeArchRule.of(classes()
                .that()
                .resideInAPackage("io.flotilla.broker..")
                .should()
                .resideInAnyPackage(packages.toArray(String[]::new)));
        for (int layer = 1; layer < packages.size(); layer++) {
            rule = rule.and(noClasses()
                    .that()
                    .resideInAPackage(packages.get(layer))
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(packages.subList(0, layer).toArray(String[]::new))
                    .allowEmptyShould(true));
        }
        return rule;
    }

    private static boolean mayUseGrpc(JavaClass type) {
        String packageName = type.getPackageName();
        boolean adapterPackage = Stream.of(
                        "io.flotilla.bench.drive",
                        "io.flotilla.chaos.workload",
                        "io.flotilla.broker.peer",
                        "io.flotilla.broker.replication.fetcher",
                        "io.flotilla.broker.membership.controller",
                        "io.flotilla.broker.membership.registration",
                        "io.flotilla.broker.membership.metadata")
                .anyMatch(root -> isUnder(root, packageName));
        return packageName.startsWith("io.flotilla.proto.")
                || (packageName + ".").contains(".rpc.")
                || isUnder("io.flotilla.broker.request.network", packageName)
                || (packageName.equals("io.flotilla.broker.loop.memory")
                        && outermostName(type).equals("MessagePool"))
                || isUnder("io.flotilla.model.wire", packageName)
                || (adapterPackage && outermostName(type).startsWith("Grpc"))
                || isUnder("io.flotilla.server", packageName)
                || isWiring(type);
    }

    private static boolean touchesFiles(JavaClass type) {
        String packageName = type.getPackageName();
        return packageName.startsWith("java.nio.file")
                || packageName.startsWith("java.nio.channels")
                || (packageName.equals("java.io") && FILE_CLASSES.contains(type.getSimpleName()));
    }

    private static boolean isProcess(JavaClass type) {
        return Stream.of("server", "testkit", "cli", "chaos", "bench", "example", "sim.cli")
                .anyMatch(root -> isUnder("io.flotilla." + root, type.getPackageName()));
    }

    private static boolean isWiring(JavaClass type) {
        return outermostName(type).endsWith("Wiring");
    }

    static boolean isUnder(String root, String packageName) {
        return (packageName + ".").startsWith(root + ".");
    }

    private static boolean startsThreads(JavaAccess<?> access) {
        JavaClass owner = access.getTargetOwner();
        boolean created = access.getTarget().getName().equals("<init>");
        return owner.getName().equals("java.util.concurrent.Executors")
                || (created && owner.isAssignableTo(Thread.class))
                || (created && owner.isAssignableTo(Executor.class) && isForeign(owner))
                || (created && owner.getName().equals("java.util.Timer"))
                || (created && owner.isAssignableTo("io.netty.channel.EventLoopGroup"))
                || isMember(access, "java.lang.Thread", Set.of("ofPlatform", "ofVirtual", "startVirtualThread"))
                || isMember(access, "java.util.concurrent.ForkJoinPool", Set.of("commonPool"))
                || usesTheCommonPool(access);
    }

    private static boolean isForeign(JavaClass type) {
        return !type.getPackageName().startsWith("io.flotilla.");
    }

    /**
     * Without an executor, the asynchronous methods of CompletableFuture run on the common pool, which we do not
     * control.
     */
    private static boolean usesTheCommonPool(JavaAccess<?> access) {
        return access.getTargetOwner().getName().equals("java.util.concurrent.CompletableFuture")
                && access.getTarget().getName().endsWith("Async")
                && !access.getTarget().getFullName().contains("java.util.concurrent.Executor");
    }

    private static boolean readsTheClock(JavaAccess<?> access) {
        String owner = access.getTargetOwner().getName();
        String name = access.getTarget().getName();
        return isMember(access, "java.lang.System", Set.of("currentTimeMillis", "nanoTime"))
                || (owner.startsWith("java.time.") && name.equals("now"))
                || (owner.equals("java.time.Clock") && (name.startsWith("system") || name.startsWith("tick")))
                || access.getTarget().getFullName().equals("java.util.Date.<init>()")
                || isMember(access, "java.util.Calendar", Set.of("getInstance"));
    }

    private static String outermostName(JavaClass type) {
        String name = type.getName().substring(type.getPackageName().length() + 1);
        int nested = name.indexOf('$');
        return nested < 0 ? name : name.substring(0, nested);
    }
}
