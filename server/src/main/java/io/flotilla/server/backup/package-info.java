/** Copies the directories of stopped nodes, and restores them. Must not know a running node. */
@NullMarked
package io.flotilla.server.backup;

import org.jspecify.annotations.NullMarked;
