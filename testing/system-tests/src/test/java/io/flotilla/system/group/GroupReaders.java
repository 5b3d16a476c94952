package io.flotilla.system.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.history.HistoryFile;
import io.flotilla.chaos.history.HistoryTail;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The {@link GroupReader} processes of one group, and their merged history. The test's thread starts and stops members;
 * any thread may call {@link #consumed}.
 */
final class GroupReaders implements AutoCloseable {
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(60);
    private static final Clock CLOCK = new SystemClock();

    private final String bootstrap;
    private final String topic;
    private final Path folder;
    /** By slot. A member that is started in a slot replaces the previous one. */
    private final Map<Integer, Member> members = new TreeMap<>();

    // Guarded by this. The tails are indexed by process number.
    private final List<HistoryTail> tails = new ArrayList<>();
    private final List<Op> ops = new ArrayList<>();
    private long consumed;

    private record Member(int number, Process process) {}

    /** The group id is the topic name. The members write their histories to the folder. */
    GroupReaders(String bootstrap, String topic, Path folder) {
        this.bootstrap = bootstrap;
        this.topic = topic;
        this.folder = folder;
    }

    synchronized void start(int slot) throws IOException {
        int number = tails.size();
        Path history = Files.createFile(Files.createDirectories(folder).resolve("member-" + number));
        tails.add(new HistoryTail(history));
        members.put(slot, new Member(number, GroupReader.start(bootstrap, topic, history, number)));
    }

    /** Sends SIGKILL and waits for the exit. Records a KILL operation for the member in the history. */
    void kill(int slot) {
        Member member = running(slot);
        synchronized (this) {
            ops.add(new Op(0, member.number(), OpType.OK, Act.KILL, List.of(), CLOCK.nanos()));
        }
        member.process().destroyForcibly();
        awaitExit(member);
    }

    /** Sends SIGTERM, on which the member leaves the group, and waits for the exit. */
    void leave(int slot) {
        Member member = running(slot);
        member.process().destroy();
        awaitExit(member);
    }

    private Member running(int slot) {
        Member member = members.get(slot);
        assertThat(member.process().isAlive())
                .as("%s is running; see %s", member, folder)
                .isTrue();
        return member;
    }

    private static void awaitExit(Member member) {
        Await.until(member + " exits", EXIT_TIMEOUT, () -> !member.process().isAlive());
    }

    /** Reads the histories to their current ends, and returns the number of delivered records, with redeliveries. */
    synchronized long consumed() {
        try {
            for (HistoryTail tail : tails) {
                for (Op op : tail.poll()) {
                    ops.add(op);
                    consumed += op.f() == Act.POLL ? op.mops().size() : 0;
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return consumed;
    }

    /** The operations of all members in time order. Complete after {@link #close}. */
    synchronized List<Op> history() {
        return HistoryFile.merge(List.of(ops));
    }

    /** Makes every member leave, and reads the rest of the histories. */
    @Override
    public synchronized void close() throws IOException {
        members.values().forEach(member -> member.process().destroy());
        try {
            members.values().forEach(GroupReaders::awaitExit);
            consumed();
        } finally {
            members.values().forEach(member -> member.process().destroyForcibly());
            for (HistoryTail tail : tails) {
                tail.close();
            }
        }
    }
}
