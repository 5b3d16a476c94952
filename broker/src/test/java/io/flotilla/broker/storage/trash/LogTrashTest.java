package io.flotilla.broker.storage.trash;

import static io.flotilla.broker.storage.TransactionalBatches.data;
import static io.flotilla.broker.storage.TransactionalBatches.end;
import static io.flotilla.proto.v1.TrashCause.TRASH_CAUSE_COMPACTION_CHANGE;
import static io.flotilla.proto.v1.TrashCause.TRASH_CAUSE_DELETE_RECORDS;
import static io.flotilla.proto.v1.TrashCause.TRASH_CAUSE_RETENTION_CHANGE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.proto.internal.v1.StoredLimits;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.proto.v1.TrashedAbort;
import io.flotilla.proto.v1.TrashedLog;
import io.flotilla.proto.v1.TrashedTopic;
import io.flotilla.sim.disk.SimulatedDisk;
import io.flotilla.testsupport.ManualClock;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a log passes to the trash of its directory. */
class LogTrashTest {
    private static final long DAY_MS = 86_400_000;
    private static final PartitionId ID = new PartitionId(new TopicId(new UUID(1, 1)), 4);

    private final LogDirectory directory = LogDirectory.open(
            new SimulatedDisk("/data"),
            new DirectorySettings("c", 1, new DirectoryId(new UUID(7, 7)), LogOnDisk.SMALL),
            Runnable::run,
            failure -> {});
    private final Trash trash = directory.trash();
    private final PartitionLog log;

    LogTrashTest() {
        trash.setPolicy(new Trash.Policy(new ManualClock(), topic -> DAY_MS));
        directory.create(Map.of(ID, "orders"));
        log = directory.openLog(ID);
    }

    private void configure(boolean compacts, long nowMs) {
        var topic =
                TrashedTopic.newBuilder().setId(ByteString.copyFrom(ID.topic().bytes()));
        trash.topics()
                .update(
                        topic.build(),
                        StoredLimits.newBuilder().setCompacts(compacts).build(),
                        nowMs,
                        DAY_MS);
    }

    /** Without the note, a restore would take the aborted records for committed. */
    @ParameterizedTest
    @CsvSource({"1, true", "2, true", "3, false"})
    void abortIsNotedIfItsMarkerFollowsTheRange(long end, boolean noted) {
        configure(false, 1);
        log.appendAsLeader(data(7, 0, 0, "a=1"), 0, 1_000);
        log.appendAsLeader(data(7, 0, 1, "a=2"), 0, 1_000);
        end(log, 7, false);

        log.trashBelow(new TrashMark(end, TRASH_CAUSE_DELETE_RECORDS));
        directory.flushTrash();

        TrashedLog kept = trash.entries().firstEntry().getValue().getLogs(0);
        assertThat(kept.getPartition()).isEqualTo(ID.partition());
        assertThat(kept.getAbortsList()).map(TrashedAbort::getProducerId).isEqualTo(noted ? List.of(7L) : List.of());
    }

    /** Offsets 0, 1 and 2 are a segment each, written at 100, 200 and 300 ms. The first two are compacted. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # since when the topic is compacted (0: always), the log start, the offset cleaned to, and what is kept
              0, 0, -1, false
             50, 0, -1, true
             50, 0,  0, false
            199, 0,  1, false
            200, 0,  1, true
            400, 0,  2, false
            400, 2, -1, false
            """)
    void onlyTheFirstCompactionOfRecordsFromBeforeTheChangeIsKept(
            long sinceMs, long logStart, long cleanedTo, boolean kept) {
        configure(sinceMs == 0, 1);
        configure(true, Math.max(1, sinceMs));
        for (int i = 1; i <= 3; i++) {
            log.appendAsLeader(Batches.ofBytes(1_500), 0, 100L * i);
        }
        var inputs = log.view().segmentsBelow(2);
        log.advanceLogStart(logStart);

        log.trash().beforeCompaction(log.view(), inputs, cleanedTo);

        assertThat(trash.entries().values())
                .hasSize(kept ? 1 : 0)
                .allSatisfy(entry -> assertThat(entry)
                        .returns(TRASH_CAUSE_COMPACTION_CHANGE, TrashEntry::getCause)
                        .returns(2L, it -> it.getLogs(0).getEndOffset()));
    }

    @Test
    void deletedRecordsAreCountedByCause() {
        log.trash().count(DeletionCause.of(TRASH_CAUSE_DELETE_RECORDS), 3);
        log.trash().count(DeletionCause.of(TRASH_CAUSE_RETENTION_CHANGE), 5);

        assertThat(trash.deletedRecords(DeletionCause.DELETE_RECORDS)).isEqualTo(3);
        assertThat(trash.deletedRecords(DeletionCause.RETENTION)).isEqualTo(5);
    }
}
