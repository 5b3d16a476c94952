package io.flotilla.quorum.command;

import com.google.protobuf.ByteString;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.ResponseCached;
import io.flotilla.model.delta.Snapshot;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.MetadataRecords;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.CompareImagesCommand;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/**
 * A digest of an image's snapshot records, excluding the contents of cached responses. Equal images have equal digests.
 * It costs as much CPU as encoding a snapshot. It combines two CRCs, since it detects errors and not forgery.
 */
public final class ImageDigest {
    /** Revisions between two comparisons. */
    public static final long INTERVAL = 1000;

    /** Bump it when the records or their encoding change, so that a rolling upgrade reports no false mismatch. */
    static final int VERSION = 3;

    private ImageDigest() {}

    /** Whether the voters compare this revision of the metadata. */
    public static boolean isDue(long revision) {
        return revision > 0 && revision % INTERVAL == 0;
    }

    /** Returns the command that makes every voter compare its image with this one. */
    public static Command.Builder comparison(MetadataImage image) {
        return Command.newBuilder()
                .setCompareImages(CompareImagesCommand.newBuilder()
                        .setRevision(image.revision())
                        .setDigestVersion(VERSION)
                        .setDigest(of(image)));
    }

    static ByteString of(MetadataImage image) {
        CRC32C one = new CRC32C();
        CRC32 other = new CRC32();
        String which = image.historyId() + "@" + image.revision();
        update(one, other, which.getBytes(StandardCharsets.UTF_8));
        Snapshot.records(
                image,
                record -> update(
                        one,
                        other,
                        MetadataRecords.toMessage(comparable(record)).toByteArray()));
        byte[] digest = ByteBuffer.allocate(2 * Integer.BYTES)
                .putInt((int) one.getValue())
                .putInt((int) other.getValue())
                .array();
        return ByteString.copyFrom(digest);
    }

    /** Drops the body of a cached response, because its error messages vary between versions. */
    private static MetadataRecord comparable(MetadataRecord record) {
        return record instanceof ResponseCached cached ? new ResponseCached(cached.requestId(), new byte[0]) : record;
    }

    private static void update(Checksum one, Checksum other, byte[] bytes) {
        one.update(bytes, 0, bytes.length);
        other.update(bytes, 0, bytes.length);
    }
}
