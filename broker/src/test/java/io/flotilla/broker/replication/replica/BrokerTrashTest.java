package io.flotilla.broker.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.storage.ForwardingDisk;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.trash.Trash;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.ListTrashRequest;
import io.flotilla.proto.v1.PurgeTrashRequest;
import io.flotilla.proto.v1.PurgeTrashResponse;
import io.flotilla.proto.v1.TrashCause;
import io.flotilla.proto.v1.TrashedLog;
import io.flotilla.proto.v1.TrashedTopic;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class BrokerTrashTest {
    private final SimulatedDisk disk = new SimulatedDisk("disk-a");
    private boolean unreadable;

    @Test
    void purgeAndListFailUntilEveryEntryCanBeRead() {
        trashATopic(open());
        disk.crash(new Random(1));
        disk.restorePower();
        unreadable = true;
        var trash = new BrokerTrash(List.of(open()));
        trash.onApplied(1);

        var purgeError = trash.purge(PurgeTrashRequest.getDefaultInstance()).getError();
        assertThat(purgeError.getMessage()).contains("cannot read all of the trash in [disk-a]");
        assertThat(Errors.ofMessage(purgeError).code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(trash.list(ListTrashRequest.getDefaultInstance()).getError()).isEqualTo(purgeError);

        unreadable = false;
        assertThat(trash.purge(PurgeTrashRequest.getDefaultInstance()))
                .isEqualTo(PurgeTrashResponse.newBuilder().setEntries(1).build());
    }

    private LogDirectory open() {
        var faulty = new ForwardingDisk(disk) {
            @Override
            public DiskFile open(String path) {
                if (unreadable && path.endsWith("/entry")) {
                    throw new DiskException(DiskException.Kind.IO, "Input/output error");
                }
                return super.open(path);
            }
        };
        var settings = new DirectorySettings("c1", 1, new DirectoryId(new UUID(3, 1)), LogConfig.DEFAULT);
        var directory = LogDirectory.open(faulty, settings, Runnable::run, failure -> {});
        directory.trash().setPolicy(new Trash.Policy(new SimulatedLoop(), topic -> 86_400_000));
        return directory;
    }

    private void trashATopic(LogDirectory directory) {
        disk.createDirectory("log");
        disk.create("log/" + LogFileNames.name(0, LogFileNames.SEGMENT)).close();
        var topic = TrashedTopic.newBuilder().setId(ByteString.copyFrom(new TopicId(new UUID(8, 1)).bytes()));
        var log = TrashedLog.newBuilder().setLogEndOffset(1).build();
        directory
                .trash()
                .keep(
                        topic.build(),
                        TrashCause.TRASH_CAUSE_TOPIC_DELETION,
                        List.of(new Trash.Source("log", log, this)));
    }
}
