/**
 * Checksummed files, file names, partition folders and the failure state of a log directory. Knows nothing of segments
 * or logs.
 */
@NullMarked
package io.flotilla.broker.storage.file;

import org.jspecify.annotations.NullMarked;
