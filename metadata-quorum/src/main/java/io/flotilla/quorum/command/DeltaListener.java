package io.flotilla.quorum.command;

import io.flotilla.model.image.MetadataImage;

/** Observes committed metadata. Called on the apply thread, in order; must not block or throw. */
public interface DeltaListener {
    /** For tools, which read only the final image. */
    DeltaListener NONE = new DeltaListener() {
        @Override
        public void applied(AppliedDelta applied) {
            // Ignored.
        }

        @Override
        public void loaded(MetadataImage image) {
            // Ignored.
        }
    };

    /** The next revision was applied. */
    void applied(AppliedDelta applied);

    /** The whole state was replaced by that of a snapshot, which may be any number of revisions ahead. */
    void loaded(MetadataImage image);

    /** This voter's image differs from the leader's; the message tells operators what to do. Any thread. */
    default void differs(String difference) {}
}
