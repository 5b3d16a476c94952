package io.flotilla.system.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.broker.remote.backup.CheckpointKey;
import io.flotilla.system.hosts.SshHosts.Result;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A cluster keeps its records while each of its nodes is lost and replaced, over real ssh. */
@Tag("process")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ReplacedHostsTest {
    private static final String LATER_HOSTS = "--dir replaced --hosts host2,host3,host4";

    @RegisterExtension
    static final SshHosts HOSTS = SshHosts.withClassArchive(4);

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void firstHostIsReplacedAndItsSuccessorIsThenTheSoleSurvivor() throws IOException {
        String started =
                succeeds(script("start-cluster.sh", "--dir replaced --hosts host1,host2,host3 --secure --timeout 280"));
        Matcher printed = Pattern.compile("(?m)^  secrets +(\\S+)").matcher(started);
        assertThat(printed.find()).as(started).isTrue();
        Path secrets = Path.of(printed.group(1));
        try {
            String server = "--bootstrap-server=host2:9092";
            String config = "--command-config=" + secrets.resolve("client.properties");
            succeeds(HOSTS.flotilla("", "topics", server, config, "--create", "--topic=t"));
            succeeds(HOSTS.flotilla("kept\n", "console-producer", server, config, "--topic=t"));
            succeeds(HOSTS.on(2, "echo log.retention.ms=-1 >>replaced/node-2/server.properties"));

            HOSTS.cutPower(1);
            succeeds(script("replace-node.sh", LATER_HOSTS + " --node 1@host4"));
            assertThat(HOSTS.home(4).resolve("replaced/node-1/server.properties"))
                    .content()
                    .contains("log.retention.ms=-1")
                    .doesNotContain("host1", "controller.quorum.voters");

            lose(2, "replaced");
            lose(3, "replaced/node-3/data");
            assertThat(succeeds(script("replace-node.sh", LATER_HOSTS + " --node 2 --node 3 --accept-data-loss")))
                    .contains("recovered the metadata quorum from node 1");

            assertThat(succeeds(script("cluster-status.sh", LATER_HOSTS))).contains("LiveVoters:        [1, 2, 3]");
            assertThat(succeeds(HOSTS.flotilla(
                            "",
                            "console-consumer",
                            server,
                            config,
                            "--topic=t",
                            "--partition=0",
                            "--from-beginning",
                            "--max-messages=1")))
                    .contains("kept");
            // With the jars that replace-node.sh has deployed.
            succeeds(HOSTS.on(
                    2, "env -u FLOTILLA_LIB replaced/bin/flotilla config check replaced/node-2/server.properties"));
        } finally {
            MoreFiles.deleteRecursively(secrets, RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }

    @Test
    @Order(2)
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void survivorOutsideTheIsrLeadsButAPartitionWithoutSurvivorStaysOffline() throws IOException {
        String cluster = "--dir survivor --hosts host1,host2,host3";
        String server = "--bootstrap-server=host1:9092";
        try {
            succeeds(script("start-cluster.sh", cluster + " --timeout 280"));
            succeeds(HOSTS.flotilla("", "topics", server, "--create", "--topic=t", "--replica-assignment=2:3:1"));
            succeeds(HOSTS.flotilla("", "topics", server, "--create", "--topic=gone", "--replica-assignment=2:3"));
            succeeds(HOSTS.flotilla("kept\n", "console-producer", server, "--topic=t"));
            // A recovery has this effect too, if the survivor registers before the lost brokers are fenced.
            succeeds(script("stop-cluster.sh", cluster + " --node 1"));
            lose(2, "survivor");
            lose(3, "survivor");

            Result replaced = script("replace-node.sh", cluster + " --node 2@host2 --node 3@host3 --accept-data-loss");

            assertThat(replaced.output()).contains("which have no leader: gone-0;", "unclean election");
            assertThat(replaced.exitCode()).isEqualTo(1);
            assertThat(succeeds(HOSTS.flotilla(
                            "", "console-consumer", server, "--topic=t", "--from-beginning", "--max-messages=1")))
                    .contains("kept");
        } finally {
            script("stop-cluster.sh", cluster + " --kill");
        }
    }

    @Test
    @Order(1)
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void allHostsAreLostAndTheClusterIsRestoredFromItsBucket() throws IOException {
        Path bucket = Files.createTempDirectory(Path.of("/var/tmp"), "flotilla-bucket"); // each host has its own /tmp
        String options = " --timeout 280 --set backup.interval.ms=2000 --set remote.storage.uri=" + bucket.toUri();
        String later = "--dir restored --hosts host2,host3,host4";
        String server = "--bootstrap-server=host2:9092";
        try {
            succeeds(script("start-cluster.sh", "--dir restored --hosts host1,host2,host3" + options));
            succeeds(HOSTS.flotilla("", "kv", server, "put", "/rate", "0.19"));
            long writtenMs = System.currentTimeMillis();
            Await.until("a checkpoint is written", Duration.ofMinutes(2), () -> hasCheckpointAfter(bucket, writtenMs));
            for (int host = 1; host <= 3; host++) {
                lose(host, "restored");
            }

            assertThat(succeeds(script("start-cluster.sh", later + " --restore latest" + options)))
                    .contains("in generation 1", "3 of 3 nodes are serving");
            assertThat(succeeds(HOSTS.flotilla("", "kv", server, "get", "/rate")))
                    .contains("0.19");
            RemoteFixture.expireHeartbeats(bucket);
            succeeds(HOSTS.flotilla("", "backup", "adopt", server));
        } finally {
            script("stop-cluster.sh", "--dir restored --kill --hosts " + HOSTS.names());
            MoreFiles.deleteRecursively(bucket, RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }

    private static boolean hasCheckpointAfter(Path bucket, long timeMs) {
        return RemoteFixture.objects(bucket, "checkpoints").stream()
                .flatMap(object -> CheckpointKey.parse(object.toString()).stream())
                .anyMatch(key -> key.timeMs() > timeMs);
    }

    private static void lose(int host, String directory) throws IOException {
        HOSTS.cutPower(host);
        HOSTS.boot(host);
        MoreFiles.deleteRecursively(HOSTS.home(host).resolve(directory), RecursiveDeleteOption.ALLOW_INSECURE);
    }

    private static Result script(String name, String options) {
        return HOSTS.script(name, options.split(" ", -1));
    }

    private static String succeeds(Result result) {
        assertThat(result.exitCode()).as(result.output()).isZero();
        return result.output();
    }
}
