/**
 * The files of the metadata directory: checks and repairs before Ratis opens them, the fsyncs that Ratis omits, and
 * recovery from a lost majority. Knows Ratis's file formats, but not the running node.
 */
@NullMarked
package io.flotilla.quorum.raft.storage;

import org.jspecify.annotations.NullMarked;
