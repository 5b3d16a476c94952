package io.flotilla.model.wire;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** Several regions as one. A read never crosses a part boundary; reads are fastest at ascending positions. */
final class ConcatenatedRegion implements RegionBytes {
    private final List<RegionBytes> parts;
    private final int sizeBytes;

    /** The part of the last read, and where it starts. */
    private int index;

    private int start;

    ConcatenatedRegion(List<RegionBytes> parts) {
        this.parts = parts;
        this.sizeBytes = parts.stream().mapToInt(RegionBytes::sizeBytes).sum();
    }

    @Override
    public int sizeBytes() {
        return sizeBytes;
    }

    @Override
    public int read(int position, ByteBuffer target) throws IOException {
        if (position < start) {
            index = 0;
            start = 0;
        }
        while (position >= start + parts.get(index).sizeBytes()) {
            start += parts.get(index++).sizeBytes();
        }
        RegionBytes part = parts.get(index);
        int length = Math.min(target.remaining(), start + part.sizeBytes() - position);
        int read = part.read(position - start, target.slice(target.position(), length));
        target.position(target.position() + read);
        return read;
    }

    @Override
    public void close() {
        parts.forEach(RegionBytes::close);
    }
}
