package io.flotilla.model.record.compress;

import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.bytes.Varint;
import java.io.IOException;
import java.nio.ByteBuffer;

/** The stream format of snappy-java, which Kafka clients write: a header, then length-prefixed raw blocks. */
final class XerialSnappy {
    /** 0x82, "SNAPPY", 0. No raw block starts like this: its first element would be a back reference. */
    private static final long MAGIC = 0x82534E4150505900L;

    private static final int HEADER_BYTES = 16;

    private XerialSnappy() {}

    static boolean hasHeader(ByteBuffer input) {
        return input.remaining() >= HEADER_BYTES && input.getLong(input.position()) == MAGIC;
    }

    /** Joins the blocks into one raw block. Back references are relative, so only the length prefix changes. */
    static Compression.Payload unframe(ByteBuffer framed, int uncompressedSize) throws IOException {
        ByteBuffer input = framed.slice();
        var raw = ByteBuffer.allocate(BatchLayout.MAX_PREFIX_BYTES + input.remaining());
        raw.position(Varint.write(raw.array(), BatchLayout.MAX_PREFIX_BYTES, uncompressedSize));
        long total = 0;
        while (input.hasRemaining()) {
            if (hasHeader(input)) {
                input.position(input.position() + HEADER_BYTES);
                continue;
            }
            ByteBuffer block = Decompression.take(input, input.getInt());
            long size = Varint.readMinimal(block, 0, block.limit());
            if (size == Varint.MALFORMED) {
                throw new IOException("a block has an invalid length prefix");
            }
            total += Varint.value(size);
            raw.put(block.position(Varint.width(size)));
        }
        Decompression.checkSize(total, uncompressedSize);
        return new Compression.Payload(raw.array(), raw.position());
    }
}
