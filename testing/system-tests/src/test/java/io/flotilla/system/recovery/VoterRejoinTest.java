package io.flotilla.system.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.cli.Main;
import io.flotilla.client.NewTopic;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Voters that lose their disks, and restart with unchanged configs. */
@Tag("process")
class VoterRejoinTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String REJOIN = "controller.quorum.rejoin.enable";
    private static final String TOPIC = "orders";

    private final ExecutorService starter = Executors.newCachedThreadPool();
    private final InProcessCluster cluster =
            InProcessCluster.ofNodes(3, Map.of(REJOIN, "true", "controlled.shutdown.enable", "false"));

    @AfterEach
    void stop() throws IOException {
        starter.shutdownNow();
        Files.createDirectories(cluster.folder()); // it is missing if no node was started
        cluster.close();
    }

    @Test
    void everyVoterInTurnLosesItsDiskAndNoRecordIsLost() throws Exception {
        startWithTopic();
        try (AckedLoad load = AckedLoad.on(cluster, TOPIC).atMost(250).continuously()) {
            for (int id = 1; id <= 3; id++) {
                load.awaitMore(20);
                loseDisk(id);
                await(start(id));
                awaitRejoined(id);
            }
            load.awaitMore(20);
            load.verify().assertIntact();
        }
    }

    @Test
    void anInterruptedRejoinStartsOver() throws Exception {
        startWithTopic();
        cluster.stop(3);
        Files.createFile(marker(3));
        Path leftover = Files.createFile(metadata(3).resolve("raft/leftover"));

        await(start(3));

        awaitRejoined(3);
        assertThat(leftover).doesNotExist();
    }

    @Test
    void aVoterThatStopsWhileItIsAddedDoesNotWaitForThatAdditionToTimeOut() throws Exception {
        startWithTopic();
        loseDisk(3);
        // The leader cannot replicate to this run, which binds another Raft port than the one that it advertises.
        Map<String, String> keys = cluster.layout().properties(3, cluster.home(3), false);
        keys.merge("listeners", ",RAFT://127.0.0.1:" + cluster.layout().proxyPort(3), String::concat);
        keys.putAll(Map.of(REJOIN, "true", "controlled.shutdown.enable", "false"));
        try (var interrupted = InProcessCluster.newNode(keys)) {
            interrupted.start();
            Await.until(
                    "the addition begins",
                    TIMEOUT,
                    () -> !cluster.admin().describeQuorum().observers().isEmpty());
        }

        start(3);

        Await.until("it rejoins", Duration.ofSeconds(15), () -> !Files.exists(marker(3)));
        awaitRejoined(3);
    }

    @Test
    void aSupersededVoterRejoinsAndVotersThatWereAlreadyAddedKeepTheirLogs() throws Exception {
        startWithTopic();
        cluster.awaitVotersInSync();
        cluster.stop(3, 2, 1);
        Files.createFile(marker(1));
        assertThat(run("metadata-quorum", "recover", "--metadata-dir=" + metadata(1), "--accept-data-loss"))
                .isZero();
        assertThat(marker(1)).doesNotExist();

        await(start(1));
        Future<?> superseded = start(2).get(0); // fails if the node halts before it has started
        Await.until(
                "node 2 halts",
                TIMEOUT,
                () -> superseded.isDone() && !cluster.node(2).isRunning());
        cluster.stop(2);
        await(start(2));
        awaitRejoined(2);

        // Each needs the other's vote, and the one that wins has no leader to ask.
        cluster.stop(2, 1);
        Files.writeString(marker(1), "0");
        Files.writeString(marker(2), "0");
        await(start(1, 2));
        List.of(1, 2).forEach(this::awaitRejoined);
    }

    @Test
    void twoEmptyVotersWaitUntilTheSurvivorIsRecovered() throws Exception {
        startWithTopic();
        cluster.awaitVotersInSync();
        loseDisk(2);
        loseDisk(3);
        assertThat(caughtUp(1).status()).as("after a later fault").isEqualTo(200);
        cluster.stop(1);

        List<Future<?>> empty = start(2, 3);
        assertWaiting(empty);
        await(start(1));
        assertWaiting(empty);
        assertThat(caughtUp(1).body()).contains("not caught up", "no active controller");

        cluster.stop(1);
        assertThat(run("metadata-quorum", "recover", "--metadata-dir=" + metadata(1), "--accept-data-loss"))
                .isZero();
        await(start(1));
        await(empty);
        List.of(1, 2, 3).forEach(this::awaitRejoined);
        Await.until(
                "the topic is known",
                TIMEOUT,
                () -> cluster.admin().describeTopics().containsKey(TOPIC));
    }

    @Test
    void aClusterThatHasABackupIsRestoredInsteadOfCreatedAgain(@TempDir Path folder) throws Exception {
        String bucket = Files.createDirectory(folder.resolve("bucket")).toUri().toString();
        Map<String, String> keys = Map.of(REJOIN, "true", "remote.storage.uri", bucket, "backup.interval.ms", "500");
        try (InProcessCluster single = InProcessCluster.ofNodes(1, keys).start()) {
            Map<String, String> all = single.layout().properties(1, single.home(1), false);
            all.putAll(keys);
            String config = "--config="
                    + Files.write(
                            folder.resolve("server.properties"),
                            all.entrySet().stream().map(Object::toString).toList());
            Awaitility.await()
                    .atMost(TIMEOUT)
                    .pollInterval(Duration.ofMillis(500))
                    .until(() -> run("backup", "list", config, "--checkpoint=latest") == 0);
            single.stop(1);
            delete(single.data(1));

            assertThat(InProcessCluster.startupFailure(single.node(1))).contains("has checkpoints of this cluster");

            delete(single.data(1));
            assertThat(run("backup", "restore", config, "--checkpoint=latest")).isZero();
            single.startInOrder(1);
        }
    }

    private void startWithTopic() throws Exception {
        await(start(1, 2, 3));
        List.of(1, 2, 3).forEach(this::awaitRejoined);
        cluster.createTopic(new NewTopic(TOPIC, 3, 3));
        cluster.awaitFullIsr();
    }

    private List<Future<?>> start(Integer... ids) {
        return Stream.of(ids)
                .<Future<?>>map(id -> starter.submit(cluster.node(id)::start))
                .toList();
    }

    private static void await(List<Future<?>> starts) throws Exception {
        for (Future<?> start : starts) {
            start.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
    }

    private void assertWaiting(List<Future<?>> starts) {
        Await.until(
                "both report 503",
                TIMEOUT,
                () -> caughtUp(2).status() == 503 && caughtUp(3).status() == 503);
        Awaitility.await()
                .during(Duration.ofSeconds(2))
                .atMost(TIMEOUT)
                .until(() -> starts.stream().noneMatch(Future::isDone));
    }

    private void awaitRejoined(int id) {
        Await.untilNoneMissing(TIMEOUT, () -> {
            Scrape.Response response = caughtUp(id);
            return response.status() == 200 ? "" : response.body();
        });
        assertThat(marker(id)).doesNotExist();
    }

    private Scrape.Response caughtUp(int id) {
        return Scrape.get(cluster.layout().http(id), "/health/caught-up");
    }

    private void loseDisk(int id) throws IOException {
        cluster.stop(id);
        delete(cluster.data(id));
    }

    private Path metadata(int id) {
        return cluster.data(id).resolve("__metadata");
    }

    private Path marker(int id) {
        return metadata(id).resolve("rejoin-in-progress");
    }

    private static void delete(Path directory) throws IOException {
        MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
    }

    private static int run(String... arguments) {
        return Main.commandLine().execute(arguments);
    }
}
