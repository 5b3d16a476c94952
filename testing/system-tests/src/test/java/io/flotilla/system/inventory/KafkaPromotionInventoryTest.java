package io.flotilla.system.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Joiner;
import io.flotilla.system.inventory.Bootstrap.Features;
import io.flotilla.system.kafka.KafkaBroker;
import io.flotilla.system.security.CertificateAuthority;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.system.support.TcpProxy;
import io.flotilla.system.support.ZooKeeperKafka;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Moves the lived-in cluster's Kafka subset from Apache Kafka to three nodes, while its clients keep running behind one
 * address.
 */
@Tag("process")
class KafkaPromotionInventoryTest {
    private static final String HOST = "127.0.0.1:";

    /** Not an id of the nodes: librdkafka keeps the old address of a coordinator whose id is unchanged. */
    private static final String KAFKA_ID = "0";

    /** What no mirror copies: the cluster's identity and layout, transactional ids, and aborted records. */
    private static final String NEVER_COPIED =
            "cluster id|(broker|topic|replicas|transaction) \\S+|record payments payment=aborted";

    /** Topic configs that Flotilla lacks, and whose defaults no application can observe. */
    private static final Set<String> UNOBSERVABLE = Set.of("message.format.version");

    private final int mirrorPort = freePort();
    private final int applicationsPort = freePort();
    private final int advertisedPort = freePort();
    private final int bootstrapPort = freePort();

    @TempDir
    private Path folder;

    @BeforeAll
    static void needsKcat() throws Exception {
        KcatApplication.assumeInstalled();
    }

    @Test
    @SuppressWarnings("try") // the broker is reached through its ports
    void fromKafka28WithZooKeeper() throws Exception {
        Map<String, String> config = kafkaConfig("PLAINTEXT");
        config.put("broker.id", KAFKA_ID);
        config.put("authorizer.class.name", "kafka.security.authorizer.AclAuthorizer");
        try (var kafka = new ZooKeeperKafka("2.8", folder, lines(config))) {
            migrate(
                    new Bootstrap(HOST + bootstrapPort, Features.KAFKA_2_8, Map.of(), Map.of()),
                    Map.of("listener.security.protocol.map", "APPS:PLAINTEXT"));
        }
    }

    @Test
    @SuppressWarnings("try") // the broker is reached through its ports
    void fromTheNewestKafkaOverTls() throws Exception {
        var authority = new CertificateAuthority(folder.resolve("ca"));
        String key = authority.issueNode(1, "127.0.0.1", 1).toString();
        String ca = authority.ca().toString();
        var client = Map.of("security.protocol", "SSL", "ssl.truststore.type", "PEM", "ssl.truststore.location", ca);
        var kcat = Map.of("security.protocol", "SSL", "ssl.ca.location", ca);
        String controller = HOST + freePort();
        Map<String, String> config = kafkaConfig("SSL");
        config.putAll(client);
        config.putAll(Map.of("ssl.keystore.type", "PEM", "ssl.keystore.location", key));
        config.merge("listeners", ",CONTROLLER://" + controller, String::concat);
        config.put("controller.quorum.voters", KAFKA_ID + "@" + controller);
        config.put("node.id", KAFKA_ID);
        try (var kafka = KafkaBroker.withConfig(folder, lines(config))) {
            migrate(
                    new Bootstrap(HOST + bootstrapPort, Features.KAFKA_4, client, kcat),
                    Map.of(
                            "listener.security.protocol.map", "APPS:SSL",
                            "listener.name.apps.ssl.keystore.type", "PEM",
                            "listener.name.apps.ssl.keystore.location", key));
        }
    }

    /** Applications reach the broker through a proxy, so that they can be cut off while the mirror still reads. */
    private Map<String, String> kafkaConfig(String protocol) {
        String listeners = "MIRROR://" + HOST + mirrorPort + ",APPS://" + HOST;
        Map<String, String> config = new HashMap<>(LivedInCluster.kafkaProperties());
        config.put("listeners", listeners + applicationsPort);
        config.put("advertised.listeners", listeners + advertisedPort);
        config.put("inter.broker.listener.name", "MIRROR");
        config.put("listener.security.protocol.map", "CONTROLLER:PLAINTEXT,MIRROR:" + protocol + ",APPS:" + protocol);
        return config;
    }

    private void migrate(Bootstrap cluster, Map<String, String> listener) throws Exception {
        List<Integer> ports = FreePorts.take(3);
        try (var target = newTarget(cluster, ports, listener).start();
                var address = new TcpProxy(bootstrapPort, applicationsPort);
                var kafkaBroker = new TcpProxy(advertisedPort, applicationsPort)) {
            address.accept();
            kafkaBroker.accept();
            mirror(target, "--create --copy-acls --source-bootstrap-server " + HOST + mirrorPort);
            try (var livedIn = new LivedInCluster(cluster)) {
                livedIn.fill();
                livedIn.commitOpenTransaction();
            }
            Inventory before = Inventory.take(cluster);
            try (var check = InventoryCheck.begin(cluster, folder, before)) {
                List.of(address, kafkaBroker).forEach(TcpProxy::close);
                Instant cutOff = Instant.now();
                String output = mirror(target, "--promote");
                address.repoint(ports.get(0));

                assertThat(output).doesNotContain("broker ids");
                expectSameConfigs(before, check);
                expectPrinted(output, cutOff, check);
                expectPrintedDefaults(output, before, check);
                assertThat(check.differences()).as(output).isEmpty();
            }
        }
    }

    private InProcessCluster newTarget(Bootstrap cluster, List<Integer> ports, Map<String, String> listener)
            throws Exception {
        Path credentials = Files.createDirectory(folder.resolve("credentials"));
        Files.writeString(
                credentials.resolve("old.properties"),
                "bootstrap.servers=" + HOST + mirrorPort + "\n" + lines(cluster.properties()));
        InProcessCluster target = InProcessCluster.ofNodes(ports.size());
        for (int id : target.layout().ids()) {
            Map<String, String> properties = target.layout().properties(id, target.home(id), false);
            properties.merge("listeners", ",APPS://" + HOST + ports.get(id - 1), String::concat);
            properties.put("mirror.credentials.dir", credentials.toString());
            properties.putAll(LivedInCluster.kafkaProperties());
            properties.putAll(listener);
            target.put(id, InProcessCluster.newNode(properties));
        }
        return target;
    }

    /** Repeats the command, while Kafka starts or the sessions of its members expire. */
    private static String mirror(InProcessCluster target, String arguments) {
        var last = new AtomicReference<InProcessCommand>();
        Await.untilNoneMissing(Bootstrap.TIMEOUT, () -> {
            last.set(InProcessCommand.run("mirror", target.address(1), (arguments + " --name old").split(" ")));
            return last.get().code() == 0 ? "" : last.get().output();
        });
        return last.get().output();
    }

    /** Compares values but not their sources, because a mirror sets on a topic what Kafka's broker supplied. */
    private static void expectSameConfigs(Inventory before, InventoryCheck check) {
        check.printedNotCopied("config .*");
        before.facts().forEach((fact, was) -> {
            if (fact.startsWith("config ") && isCompared(fact.split(" ", -1), was)) {
                check.printed(
                        fact.replace("broker " + KAFKA_ID, "broker 1"),
                        valued(was.substring(0, was.lastIndexOf(" from "))));
            }
        });
    }

    /** Of brokers and groups, only what the lived-in cluster has set. Kafka hides the value of super.users. */
    private static boolean isCompared(String[] fact, String was) {
        String key = fact[fact.length - 1];
        return switch (fact[1]) {
            case "topic" ->
                !fact[2].startsWith("__") && !(was.endsWith(" from DEFAULT_CONFIG") && UNOBSERVABLE.contains(key));
            case "broker" ->
                was.contains(" from DYNAMIC")
                        || (LivedInCluster.kafkaProperties().containsKey(key)
                                && !key.matches("authorizer.class.name|super.users"));
            default -> was.contains(" from DYNAMIC_GROUP");
        };
    }

    private static void expectPrinted(String output, Instant cutOff, InventoryCheck check) {
        each(
                output,
                "broker config (\\S+?)=\\S+: it is (\\S+) here",
                note -> check.printed("config broker 1 " + note.group(1), valued(note.group(2))));
        each(
                output,
                "(group \\S+): (\\S+)=\\S+ is not copied",
                note -> check.printed("config " + note.group(1) + " " + note.group(2), ".* from DEFAULT_CONFIG"));
        each(
                output,
                "(user \\S+): its password is not copied",
                note -> check.printed(note.group(1), Pattern.quote(Inventory.ABSENT)));
        each(
                output,
                "quota \\S+ of (\\S+): it is not copied",
                note -> check.printed("quota " + note.group(1), Pattern.quote(Inventory.ABSENT)));
        each(
                output,
                "broker config min.insync.replicas=1: it is 2 here",
                note -> Stream.of(
                                LivedInCluster.PLAIN,
                                LivedInCluster.COMPACTED,
                                LivedInCluster.TIERED,
                                LivedInCluster.TRANSACTIONAL)
                        .forEach(
                                topic -> check.printed("config topic " + topic + " min.insync.replicas", valued("2"))));
        check.printedNotCopied(NEVER_COPIED);
        check.printedRepeatedSends(cutOff);
    }

    /** A printed default explains the topics that inherited it. */
    private static void expectPrintedDefaults(String output, Inventory before, InventoryCheck check) {
        Map<String, String> printed = new HashMap<>();
        String absent = Pattern.quote(Inventory.ABSENT);
        each(
                output,
                "broker config log.(segment.bytes|message.timestamp.after.max.ms)=\\S+: it is (\\S+) here",
                note -> printed.put(note.group(1), valued(note.group(2))));
        each(
                output,
                "broker config log.(message.downconversion.enable)=true",
                note -> printed.put(note.group(1), absent));
        before.facts().forEach((fact, was) -> {
            String value = printed.get(fact.substring(fact.lastIndexOf(' ') + 1));
            if (value != null && fact.matches("config topic (?!__).*") && was.endsWith(" from DEFAULT_CONFIG")) {
                check.printed(fact, value);
            }
        });
    }

    private static void each(String output, String note, Consumer<MatchResult> action) {
        Pattern.compile("WARNING " + note).matcher(output).results().forEach(action);
    }

    private static String valued(String value) {
        return Pattern.quote(value) + " from \\w+";
    }

    private static String lines(Map<String, String> config) {
        return Joiner.on('\n').withKeyValueSeparator('=').join(config);
    }

    private static int freePort() {
        return FreePorts.take(1).get(0);
    }
}
