package io.flotilla.broker.storage.segment;

import io.flotilla.model.record.BatchView;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * The bytes of a slice, each batch verified before its first byte is returned. It uses a {@link SliceCursor}, whose
 * thread rules and exceptions apply. The slice stays open.
 */
public final class SliceInputStream extends InputStream {
    private final SliceCursor cursor;
    private int position;

    public SliceInputStream(LogSlice slice) {
        cursor = new SliceCursor(slice);
        cursor.readAhead(SliceCursor.READ_BYTES);
    }

    @Override
    public int read() {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) {
        int wanted = Math.min(length, cursor.slice().length() - position);
        for (int done = 0; done < wanted; ) {
            if (position == cursor.end()) {
                BatchView header = Objects.requireNonNull(cursor.next());
                if (header.sizeBytes() <= SliceCursor.WINDOW_BYTES) {
                    cursor.readBatch(); // leaves all of it in the window
                } else {
                    cursor.verify();
                }
            }
            int count = Math.min(wanted - done, cursor.end() - position);
            ByteBuffer bytes = ByteBuffer.wrap(target, offset + done, count);
            if (!cursor.tryCopy(position, bytes)) {
                cursor.slice().read(position, bytes);
            }
            position += count;
            done += count;
        }
        return wanted == 0 && length > 0 ? -1 : wanted;
    }
}
