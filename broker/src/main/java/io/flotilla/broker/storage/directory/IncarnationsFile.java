package io.flotilla.broker.storage.directory;

import io.flotilla.model.id.IncarnationId;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The broker incarnations that used a log directory, and the last registered broker epoch. A directory that lacks the
 * last incarnation known to the controller was restored from a stale copy (R6). Guarded by its directory.
 */
public final class IncarnationsFile {
    public static final String FILE = "incarnations";
    static final long NO_BROKER_EPOCH = -1;

    /** Older incarnations are dropped. */
    static final int INCARNATIONS_MAX = 1000;

    private static final int ID_BYTES = 16;

    private final DirectoryFile file;
    private final List<IncarnationId> incarnations;
    private long brokerEpoch;

    private IncarnationsFile(DirectoryFile file, List<IncarnationId> incarnations, long brokerEpoch) {
        this.file = file;
        this.incarnations = incarnations;
        this.brokerEpoch = brokerEpoch;
    }

    /** Creates the file; durable on return. */
    static IncarnationsFile create(DirectoryFile file) {
        var mark = new IncarnationsFile(file, new ArrayList<>(), NO_BROKER_EPOCH);
        mark.write();
        return mark;
    }

    public static IncarnationsFile read(DirectoryFile file) {
        var bytes = file.read();
        try {
            long brokerEpoch = bytes.getLong();
            var incarnations = new ArrayList<IncarnationId>();
            while (bytes.hasRemaining()) {
                var id = new byte[ID_BYTES];
                bytes.get(id);
                incarnations.add(IncarnationId.of(id));
            }
            return new IncarnationsFile(file, incarnations, brokerEpoch);
        } catch (BufferUnderflowException e) {
            throw file.unreadable();
        }
    }

    /** Oldest first. */
    public List<IncarnationId> incarnations() {
        return List.copyOf(incarnations);
    }

    public long brokerEpoch() {
        return brokerEpoch;
    }

    /** Durable on return. */
    void add(IncarnationId incarnation) {
        if (!incarnations.contains(incarnation)) {
            incarnations.add(incarnation);
            while (incarnations.size() > INCARNATIONS_MAX) {
                incarnations.remove(0);
            }
            write();
        }
    }

    /** Durable on return. */
    void recordBrokerEpoch(long epoch) {
        if (epoch != brokerEpoch) {
            brokerEpoch = epoch;
            write();
        }
    }

    private void write() {
        var bytes =
                ByteBuffer.allocate(Long.BYTES + incarnations.size() * ID_BYTES).putLong(brokerEpoch);
        incarnations.forEach(incarnation -> bytes.put(incarnation.bytes()));
        file.replace(bytes.flip());
    }
}
