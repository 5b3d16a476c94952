package io.flotilla.broker.membership.registration;

import io.flotilla.broker.replication.replica.LocalLogs;
import io.flotilla.broker.replication.replica.LostLog;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.IncarnationId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Local logs whose state the test sets. */
final class ScriptedLogs implements LocalLogs {
    final List<IncarnationId> markedFor = new ArrayList<>();
    final List<CompletableFuture<Void>> drains = new ArrayList<>();
    final List<Long> registeredWith = new ArrayList<>();
    List<LostLog> lost = List.of();
    private final DirectoryMark mark;

    ScriptedLogs(DirectoryMark mark) {
        this.mark = mark;
    }

    @Override
    public List<DirectoryMark> recordIncarnation(IncarnationId incarnation) {
        markedFor.add(incarnation);
        return List.of(mark);
    }

    @Override
    public void recordBrokerEpoch(long brokerEpoch) {
        registeredWith.add(brokerEpoch);
    }

    @Override
    public List<LostLog> lostLogs() {
        return lost;
    }

    @Override
    public List<DirectoryId> failedDirectories() {
        return List.of();
    }

    @Override
    public CompletionStage<Void> drain() {
        CompletableFuture<Void> drained = new CompletableFuture<>();
        drains.add(drained);
        return drained;
    }
}
