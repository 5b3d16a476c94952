/**
 * Writes batches that keep another log's offsets, and compares the tails of the two logs. Knows nothing of how the
 * source is reached.
 */
@NullMarked
package io.flotilla.model.record.mirror;

import org.jspecify.annotations.NullMarked;
