package io.flotilla.broker.coordinator.manifest.core;

import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.List;
import java.util.Optional;

/** A change of a manifest that needs the store. */
public sealed interface PageTask {
    /** Read the page of a manifest's first entry, some of whose objects are below the start offset. */
    record Split(ManifestEntry first) implements PageTask {}

    /**
     * Write a page with this nonce.
     *
     * @param last the range that ends before the objects, if the new page has room for both
     */
    record Write(ManifestId id, long nonce, Optional<ManifestEntry> last, List<RemoteObject> objects)
            implements PageTask {
        /** For when the last page is lost. */
        public Write withoutLast() {
            return new Write(id, nonce, Optional.empty(), objects);
        }
    }
}
