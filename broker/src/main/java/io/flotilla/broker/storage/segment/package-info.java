/**
 * Segment files, their indexes and the read path. Knows nothing of the owning log, producer state or log directories.
 */
@NullMarked
package io.flotilla.broker.storage.segment;

import org.jspecify.annotations.NullMarked;
