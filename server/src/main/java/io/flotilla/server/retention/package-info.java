/** Finds out which records retention and compaction would delete. It knows a cluster only through an admin client. */
@NullMarked
package io.flotilla.server.retention;

import org.jspecify.annotations.NullMarked;
