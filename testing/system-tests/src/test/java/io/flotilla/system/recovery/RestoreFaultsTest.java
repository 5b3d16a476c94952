package io.flotilla.system.recovery;

import static io.flotilla.system.recovery.BackupTool.fails;
import static io.flotilla.system.recovery.BackupTool.succeeds;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Stopwatch;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.DirectoryS3;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.SeaweedFs;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Restores from a store that throttles, refuses writes or has corrupt objects, and restores that are killed. */
@Tag("slow")
class RestoreFaultsTest extends RestoreFixture {
    private static final int RECORDS = 12;

    private final List<String> bills = new ArrayList<>();

    @Test
    void restoreOutlastsThrottlingAndContinuesAfterAFailure() throws IOException {
        loseCluster();
        DirectoryS3 s3 = open(new DirectoryS3(bucket));
        Site copy = site(1, s3.properties());
        String lastPack = "GET " + bucket.relativize(packWith(bills.get(RECORDS - 1)));
        var throttled = Stopwatch.createUnstarted();
        s3.failure = request -> {
            if (!request.equals(lastPack)) {
                return 0;
            }
            return (throttled.isRunning() ? throttled : throttled.start())
                                    .elapsed()
                                    .toSeconds()
                            < 11
                    ? 503
                    : 403;
        };

        assertThat(fails(copy.tool().onCheckpoint("restore", 1, "latest")))
                .contains("Progress:", "403", "Run the restore again");
        s3.failure = request -> 0;
        assertThat(succeeds(copy.tool().onCheckpoint("restore", 1, "latest")))
                .containsPattern("kept \\d{5,} from the earlier attempt");
        assertThat(read(copy.cluster().start(), "bills", 0, RECORDS)).isEqualTo(bills);
    }

    @Test
    void rehearsalNeedsOnlyCredentialsThatRead() throws IOException {
        Site live = site(1, Map.of());
        RemoteFixture.createTieredTopic(live.cluster().start(), "events", 1, 1, Map.of());
        List<String> events = writeUntilTiered(live.cluster());
        String checkpoint = awaitCheckpoint("0-");
        DirectoryS3 s3 = open(new DirectoryS3(bucket));
        s3.failure = request -> request.matches("(PUT|DELETE) .*") ? 403 : 0;
        Site copy = site(1, s3.properties());

        assertThat(fails(copy.tool().onCheckpoint("restore", 1, "latest"))).contains("403", "--read-only");
        assertThat(succeeds(copy.tool().onCheckpoint("restore", 1, checkpoint, "--read-only")))
                .contains("is not pinned", "backup pin --checkpoint " + checkpoint);
        List<String> writes = new CopyOnWriteArrayList<>();
        s3.failure = request -> request.matches("(PUT|DELETE) .*") && writes.add(request) ? 403 : 0;
        assertThat(read(copy.cluster().start(), "events", 0, events.size())).isEqualTo(events);
        assertThat(send(open(new Producer(copy.cluster().config(Map.of()))), "events", "new"))
                .isEqualTo(events.size());
        assertThat(writes).isEmpty();
        assertThat(Scrape.of(copy.cluster().layout().http(1)).value("flotilla_remote_store_agreed"))
                .isEqualTo(1);
    }

    @Test
    void wrongByteLosesOneBatchAndAMissingPackItsOwn() throws IOException {
        loseCluster();
        corrupt(objects("0-", "backup"), "bill 1 ");
        Path missing = packWith(bills.get(RECORDS - 1));
        String gone = Files.readString(missing, ISO_8859_1);
        Files.delete(missing);
        bills.removeIf(bill -> bill.startsWith("bill 1 ") || gone.contains(bill));
        Site copy = site(1, Map.of());

        assertThat(fails(copy.tool().onCheckpoint("restore", 1, "latest"))).contains("--skip-corrupt");
        assertThat(succeeds(copy.tool().onCheckpoint("restore", 1, "latest", "--skip-corrupt")))
                .contains("bills-0: offsets 1 to 1, in ")
                .containsPattern("bills-0: offsets \\d+ to 11, in .*" + missing.getFileName());
        assertThat(send(open(new Producer(copy.cluster().start().config(Map.of()))), "bills", "new"))
                .isEqualTo(RECORDS);
        bills.add("new");
        assertThat(read(copy.cluster(), "bills", 0, bills.size()))
                .isEqualTo(bills)
                .hasSizeGreaterThan(RECORDS / 2);
    }

    @Test
    void logsOfACorruptIndexComeFromAnEarlierCheckpoint() throws IOException {
        Site lost = loseCluster();
        List<Path> earlier = objects("0-", "backup");
        send(open(new Producer(lost.cluster().start().config(Map.of()))), "bills", "later");
        awaitCheckpoint("0-");
        lost.cluster().stop(1);
        for (Path object : objects("0-", "backup")) {
            if (!earlier.contains(object) && !object.toString().endsWith(".metadata")) {
                Files.write(object, new byte[(int) Files.size(object)]);
            }
        }
        Site copy = site(1, Map.of());

        assertThat(fails(copy.tool().onCheckpoint("restore", 1, "latest"))).contains("--skip-corrupt");
        assertThat(succeeds(copy.tool().onCheckpoint("restore", 1, "latest", "--skip-corrupt")))
                .containsPattern("bills-0: any records since .*, from offset 12 on");
        assertThat(read(copy.cluster().start(), "bills", 0, RECORDS)).isEqualTo(bills);
    }

    @Test
    void restoreThatIsKilledAtEachRequestEndsLikeAnUninterruptedOne() throws Exception {
        loseCluster();
        DirectoryS3 s3 = open(new DirectoryS3(bucket));
        Site copy = site(1, s3.properties());
        Set<String> killedAt = ConcurrentHashMap.newKeySet();
        var process = new AtomicReference<Process>();
        s3.failure = request -> {
            if (!request.startsWith("LIST") && killedAt.add(request)) {
                process.get().destroyForcibly().onExit().join(); // a write still takes effect
            }
            return 0;
        };
        List<String> options = SeaweedFs.CREDENTIALS.entrySet().stream()
                .map(entry -> "-D" + entry)
                .toList();
        Command restore;
        do {
            process.set(Command.startWithJvmOptions(
                    options, "backup", "restore", "--config", copy.tool().file(1), "--checkpoint", "latest"));
            process.get().waitFor(); // destroying it closes its output
            restore = process.get().exitValue() == 137 ? null : Command.end(process.get());
        } while (restore == null);
        s3.failure = request -> 0;

        assertThat(succeeds(restore)).contains("Continuing", "generation 1");
        assertThat(killedAt).hasSizeGreaterThan(6);
        assertThat(read(copy.cluster().start(), "bills", 0, RECORDS)).isEqualTo(bills);
    }

    @Test
    void adoptionThatIsInterruptedAtEachDeletionEndsLikeAnUninterruptedOne() throws IOException {
        loseCluster();
        DirectoryS3 s3 = open(new DirectoryS3(bucket));
        Site copy = site(1, s3.properties());
        succeeds(copy.tool().onCheckpoint("restore", 1, "latest"));
        // Stops at the first deletion of each kind of object: checkpoints, packs, the pin and the marker.
        Set<String> kinds = ConcurrentHashMap.newKeySet();
        var stopping = new AtomicBoolean();
        s3.failure = request -> {
            if (stopping.get()) {
                return 403;
            }
            stopping.set(request.startsWith("DELETE shop/0-") && kinds.add(request.split("/", -1)[2]));
            return 0;
        };
        do {
            stopping.set(false);
            succeeds(BackupTool.run(
                    "adopt", "--bootstrap-server", copy.cluster().start().address(1)));
            Await.until(
                    "a step of the adoption",
                    TIMEOUT,
                    () -> stopping.get() || objects("0-", "generation").isEmpty());
            assertThat(read(copy.cluster(), "bills", 0, RECORDS)).isEqualTo(bills);
            copy.cluster().stop(1);
            succeeds(BackupTool.run("verify", "--override", "remote.storage.uri=" + bucket.toUri()));
        } while (stopping.get());

        assertThat(kinds).contains("checkpoints", "backup", "pins", "generation");
        assertThat(objects("0-", "")).isEmpty();
    }

    /** Its records are a batch each, in several packs. */
    private Site loseCluster() {
        Site lost = site(1, Map.of());
        lost.cluster().start().createTopic(new NewTopic("bills", 1, 1));
        try (Producer producer = new Producer(lost.cluster().config(Map.of("compression.type", "none")))) {
            while (bills.size() < RECORDS) {
                bills.add("bill " + bills.size() + " " + "x".repeat(5_000));
                send(producer, "bills", Iterables.getLast(bills));
            }
        }
        awaitCheckpoint("0-");
        lost.cluster().stop(1);
        RemoteFixture.expireHeartbeats(bucket);
        return lost;
    }

    private Path packWith(String value) throws IOException {
        for (Path object : Lists.reverse(objects("0-", "backup"))) {
            if (Files.readString(object, ISO_8859_1).contains(value)) {
                return object;
            }
        }
        throw new AssertionError("no pack has the record");
    }
}
