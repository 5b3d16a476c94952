/** Varints, little-endian integers and checksums in buffers. Knows nothing of batches. */
@NullMarked
package io.flotilla.model.record.bytes;

import org.jspecify.annotations.NullMarked;
