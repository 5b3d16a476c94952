/**
 * Copies the directories of stopped nodes, and restores them from a copy or a checkpoint. Must not know a running node.
 */
@NullMarked
package io.flotilla.server.backup;

import org.jspecify.annotations.NullMarked;
