package io.flotilla.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static io.flotilla.architecture.ImportRules.described;
import static io.flotilla.architecture.ImportRules.isMember;
import static io.flotilla.architecture.ImportRules.isUnder;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Decision code must be deterministic: the same input gives the same result on every node and in the simulator. */
final class PurityRules {
    /** The pure packages, including their subpackages. checkstyle.xml repeats this list. */
    static final List<String> PURE = List.of(
            "io.flotilla.model",
            "io.flotilla.sim.disk",
            "io.flotilla.mirror.compare",
            "io.flotilla.quorum.log",
            "io.flotilla.quorum.command",
            "io.flotilla.quorum.placement",
            "io.flotilla.quorum.liveness",
            "io.flotilla.broker.replication.isr",
            "io.flotilla.broker.storage.truncation",
            "io.flotilla.broker.coordinator.group.core",
            "io.flotilla.broker.coordinator.share.core",
            "io.flotilla.broker.coordinator.kv.core",
            "io.flotilla.broker.coordinator.schema.core",
            "io.flotilla.broker.coordinator.manifest.core",
            "io.flotilla.broker.coordinator.transaction.core");

    private static final Set<String> JAVA_BASE = Set.of(
            "java.lang",
            "java.lang.annotation",
            "java.lang.invoke",
            "java.util",
            "java.util.function",
            "java.util.regex",
            "java.util.stream",
            "java.util.zip",
            "java.io",
            "java.math",
            "java.nio",
            "java.nio.charset",
            "java.time");

    private static final List<String> LIBRARIES = List.of("org.jspecify.", "org.pcollections.", "io.flotilla.model.");

    private static final Set<String> SHARED_STATE = Set.of(
            "java.lang.Thread",
            "java.lang.ThreadLocal",
            "java.lang.InheritableThreadLocal",
            "java.lang.Process",
            "java.lang.ProcessBuilder",
            "java.lang.Runtime",
            "java.util.Timer",
            "java.util.TimerTask");

    private PurityRules() {}

    static final ArchRule ONLY_ALLOWED_TYPES = classes()
            .that(describe("are pure", PurityRules::isPure))
            .should(useOnlyAllowedTypes())
            .because("threads, locks, futures, logging, sockets and files belong outside decision code");

    static final ArchRule NO_SYNCHRONIZED_METHODS = noClasses()
            .that(describe("are pure", PurityRules::isPure))
            .should(new ArchCondition<>("have synchronized methods") {
                @Override
                public void check(JavaClass type, ConditionEvents events) {
                    type.getMethods().stream()
                            .filter(method -> method.getModifiers().contains(JavaModifier.SYNCHRONIZED))
                            .forEach(method ->
                                    events.add(SimpleConditionEvent.satisfied(method, method.getDescription())));
                }
            })
            .because("a decision runs on one thread");

    static final ArchRule NO_UNSEEDED_RANDOMNESS = noClasses()
            .that(describe("are pure", PurityRules::isPure))
            .should()
            .accessTargetWhere(described("use unseeded randomness", PurityRules::isUnseededRandom))
            .because("ids and seeds are part of the command, so that every node decides the same");

    static final ArchRule NO_HASH_ORDER = noClasses()
            .that(describe("are pure", PurityRules::isPure))
            .should()
            .accessTargetWhere(described("create unordered collections", PurityRules::losesOrder))
            .because("their iteration order differs between JVMs: use LinkedHashMap, TreeMap or TreePMap");

    private static boolean isPure(String packageName) {
        return PURE.stream().anyMatch(pure -> isUnder(pure, packageName));
    }

    private static boolean isPure(JavaClass type) {
        return isPure(type.getPackageName());
    }

    private static ArchCondition<JavaClass> useOnlyAllowedTypes() {
        return new ArchCondition<>("depend only on java.base values, the model, and their allowed libraries") {
            @Override
            public void check(JavaClass type, ConditionEvents events) {
                type.getDirectDependenciesFromSelf().stream()
                        .filter(dependency -> !mayUse(type, dependency.getTargetClass()))
                        .forEach(dependency ->
                                events.add(SimpleConditionEvent.violated(dependency, dependency.getDescription())));
            }
        };
    }

    private static boolean mayUse(JavaClass origin, JavaClass target) {
        JavaClass type = target.getBaseComponentType();
        String packageName = type.getPackageName();
        return type.isPrimitive()
                || packageName.equals(origin.getPackageName())
                || (JAVA_BASE.contains(packageName) && !SHARED_STATE.contains(type.getName()))
                || type.getName().equals("java.util.concurrent.TimeUnit")
                || LIBRARIES.stream().anyMatch(packageName.concat(".")::startsWith)
                || isPure(packageName)
                || mayPersist(origin.getPackageName(), packageName)
                || mayUseGrpc(origin.getPackageName(), type)
                || mayUnwrap(origin, type)
                || mayCompress(origin.getPackageName(), packageName)
                || mayHash(origin.getPackageName(), type)
                || mayCompare(origin.getPackageName(), type)
                || mayMatch(origin.getPackageName(), packageName);
    }

    /** Controller commands, coordinators and the wire mapping produce generated protobuf records. */
    private static boolean mayPersist(String origin, String target) {
        return Stream.of(
                                "io.flotilla.quorum.command",
                                "io.flotilla.broker.coordinator.group.core",
                                "io.flotilla.broker.coordinator.kv.core",
                                "io.flotilla.broker.coordinator.manifest.core",
                                "io.flotilla.broker.coordinator.schema.core",
                                "io.flotilla.broker.coordinator.share.core",
                                "io.flotilla.broker.coordinator.transaction.core",
                                "io.flotilla.mirror.compare",
                                "io.flotilla.model.wire")
                        .anyMatch(root -> isUnder(root, origin))
                && (target.startsWith("io.flotilla.proto.") || target.startsWith("com.google.protobuf"));
    }

    /**
     * model.wire maps errors to gRPC statuses, recognizes refused connections, and splices messages through a
     * thread-local buffer.
     */
    private static boolean mayUseGrpc(String origin, JavaClass target) {
        String packageName = target.getPackageName();
        return isUnder("io.flotilla.model.wire", origin)
                && (packageName.startsWith("io.grpc")
                        || packageName.startsWith("com.google.rpc")
                        || target.getName().equals("java.net.ConnectException")
                        || target.getName().equals("java.lang.ThreadLocal"));
    }

    /** StatusErrors reads the cause of a future's exception. It never sees the future. */
    private static boolean mayUnwrap(JavaClass origin, JavaClass target) {
        return origin.getName().equals("io.flotilla.model.wire.StatusErrors")
                && target.getName().equals("java.util.concurrent.CompletionException");
    }

    /** Compression codecs are deterministic functions of their input. */
    private static boolean mayCompress(String origin, String target) {
        return isUnder("io.flotilla.model.record", origin)
                && (target.startsWith("com.github.luben.zstd")
                        || target.startsWith("net.jpountz")
                        || target.startsWith("org.xerial.snappy"));
    }

    /** Digests, MACs and PBKDF2 are deterministic. Generating keys or salts is not. */
    private static boolean mayHash(String origin, JavaClass target) {
        return (isUnder("io.flotilla.model.security", origin)
                        || isUnder("io.flotilla.broker.coordinator.schema.core", origin))
                && target.getName()
                        .matches("java\\.security\\.(MessageDigest|GeneralSecurityException)"
                                + "|javax\\.crypto\\.(Mac|SecretKey|SecretKeyFactory|spec\\.\\w+KeySpec)");
    }

    /** Subscription patterns are matched with RE2, which is deterministic. */
    private static boolean mayMatch(String origin, String target) {
        return isUnder("io.flotilla.broker.coordinator.group.core", origin) && target.startsWith("com.google.re2j");
    }

    /** A mirror's comparisons use patterns, views of collections, and the values of Kafka's configs. */
    private static boolean mayCompare(String origin, JavaClass target) {
        return isUnder("io.flotilla.mirror.compare", origin)
                && target.getName()
                        .matches("com\\.google\\.(re2j|common\\.(base|collect))\\..*"
                                + "|org\\.apache\\.kafka\\.clients\\.admin\\.Config(Entry.*)?");
    }

    private static boolean isUnseededRandom(JavaAccess<?> access) {
        String target = access.getTarget().getFullName();
        return isMember(access, "java.lang.Math", Set.of("random"))
                || isMember(access, "java.util.UUID", Set.of("randomUUID"))
                || isMember(access, "java.util.Collections", Set.of("shuffle")) && !target.contains("java.util.Random")
                || target.equals("java.util.Random.<init>()")
                || target.equals("java.util.SplittableRandom.<init>()");
    }

    /**
     * Whether the call creates a hash collection, or an immutable set or map that can have two or more entries. Their
     * iteration order can vary between JVM runs.
     */
    private static boolean losesOrder(JavaAccess<?> access) {
        String target = access.getTarget().getFullName();
        int parameters = target.endsWith("()")
                ? 0
                : 1 + (int) target.chars().filter(c -> c == ',').count();
        boolean list = target.contains("[]") || target.contains("[L");
        return isMember(access, "java.util.HashMap", Set.of("<init>"))
                || isMember(access, "java.util.HashSet", Set.of("<init>"))
                || isMember(access, "java.util.IdentityHashMap", Set.of("<init>"))
                || access.getTargetOwner().getName().startsWith("org.pcollections.Hash")
                || isMember(access, "java.util.Map", Set.of("copyOf", "ofEntries"))
                || (isMember(access, "java.util.Map", Set.of("of")) && parameters > 2)
                || isMember(access, "java.util.Set", Set.of("copyOf"))
                || (isMember(access, "java.util.Set", Set.of("of")) && (parameters > 1 || list))
                || collectsWithoutOrder(access, parameters);
    }

    private static boolean collectsWithoutOrder(JavaAccess<?> access, int parameters) {
        String collectors = "java.util.stream.Collectors";
        return isMember(access, collectors, Set.of("toSet", "toUnmodifiableSet", "toUnmodifiableMap"))
                || (isMember(access, collectors, Set.of("toMap")) && parameters < 4)
                || (isMember(access, collectors, Set.of("groupingBy")) && parameters < 3);
    }
}
