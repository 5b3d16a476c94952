package io.flotilla.quorum.raft;

import io.flotilla.quorum.raft.config.RaftConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** One running node with its runtime. */
public final class Member implements AutoCloseable {

    private final RaftConfig config;
    private final JournalCore core = new JournalCore();
    private final TestRuntime runtime = new TestRuntime();
    private final MetadataRaft raft;

    private Member(RaftConfig config) throws IOException {
        this.config = config;
        try {
            raft = MetadataRaft.start(config, core, runtime.get());
        } catch (IOException | RuntimeException e) {
            runtime.close();
            throw e;
        }
    }

    public static Member start(RaftConfig config) throws IOException {
        return new Member(config);
    }

    public int id() {
        return config.self().nodeId();
    }

    public RaftConfig config() {
        return config;
    }

    public MetadataRaft raft() {
        return raft;
    }

    public JournalCore core() {
        return core;
    }

    void hangDiskUntil(CompletableFuture<Boolean> thaw) {
        runtime.hangDiskUntil(thaw);
    }

    List<String> events() {
        return runtime.events();
    }

    List<String> stops() {
        return runtime.stops();
    }

    public SubmitOutcome submit(String command) {
        return submit(command, Quorum.TIMEOUT);
    }

    public SubmitOutcome submit(String command, Duration timeout) {
        return raft.submit(JournalCore.bytes(command), timeout).join();
    }

    /** Submits and expects the command to be applied; returns the reply. */
    public String apply(String command) {
        SubmitOutcome outcome = submit(command);
        if (outcome instanceof SubmitOutcome.Applied applied) {
            return JournalCore.text(applied.reply());
        }
        throw new AssertionError(command + " was not applied: " + outcome);
    }

    @Override
    public void close() {
        raft.close();
        runtime.close();
    }
}
