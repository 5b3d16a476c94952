/**
 * Log directories: identity, catalogue, checkpoints, free space and moves between directories. Knows nothing of the
 * cleaner, the scrubber or cluster metadata.
 */
@NullMarked
package io.flotilla.broker.storage.directory;

import org.jspecify.annotations.NullMarked;
