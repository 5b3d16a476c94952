/**
 * Reads both clusters, applies what their comparison decides, and promotes. Never blocks. Knows nothing of logs or
 * batches.
 */
@NullMarked
package io.flotilla.mirror.admin;

import org.jspecify.annotations.NullMarked;
