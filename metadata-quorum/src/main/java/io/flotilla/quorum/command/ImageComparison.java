package io.flotilla.quorum.command;

import com.google.protobuf.ByteString;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.CompareImagesCommand;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Retains this voter's image at every 1,000th revision and compares its digest with the leader's. A mismatch does not
 * stop the node, because the leader may be the one that diverged. Owned by the apply thread.
 */
final class ImageComparison {
    private static final String ADVICE =
            "the metadata of revision %d differs between voters: digest %s here, %s on the leader"
                    + " of term %d (log entry %d). Both keep running. Look for this line in the logs of the"
                    + " other voters. If only one of several followers logs it, that follower has diverged:"
                    + " check its memory and disk and restart it; if a later revision differs too, remove it"
                    + " from the quorum, empty its metadata directory, and add it as a new voter. If there"
                    + " are several followers and all log it, the leader of that term has diverged: stop it"
                    + " to force an election, then apply the same steps to it. Otherwise the faulty voter"
                    + " cannot be identified: back up all metadata directories first. Please keep this log"
                    + " and report the problem.";

    private @Nullable MetadataImage retained;

    /** Keeps the image if its revision is due for comparison; the digest is computed only when needed. */
    void reached(MetadataImage image) {
        if (ImageDigest.isDue(image.revision())) {
            retained = image;
        }
    }

    /** Called when a snapshot or a recovery replaces the state. */
    void replacedBy(MetadataImage image) {
        retained = null;
        reached(image);
    }

    /**
     * Returns the comparison, which any thread may run; empty if this voter lacks that revision. It yields a message
     * for operators if the digests differ.
     *
     * @param term with {@code index}, the position of the log entry that carries the comparison
     */
    Optional<Supplier<Optional<String>>> against(CompareImagesCommand theirs, long term, long index) {
        MetadataImage ours = retained;
        if (ours == null
                || ours.revision() != theirs.getRevision()
                || theirs.getDigestVersion() != ImageDigest.VERSION) {
            return Optional.empty();
        }
        return Optional.of(() -> difference(ours, theirs, term, index));
    }

    private static Optional<String> difference(MetadataImage ours, CompareImagesCommand theirs, long term, long index) {
        ByteString digest = ImageDigest.of(ours);
        return digest.equals(theirs.getDigest())
                ? Optional.empty()
                : Optional.of(ADVICE.formatted(ours.revision(), hex(digest), hex(theirs.getDigest()), term, index));
    }

    private static String hex(ByteString digest) {
        return HexFormat.of().formatHex(digest.toByteArray());
    }
}
