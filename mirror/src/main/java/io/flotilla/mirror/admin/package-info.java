/**
 * Administers mirrors, and copies everything but records. Work blocks on a thread of its own, never on a loop. Knows
 * nothing of logs or batches.
 */
@NullMarked
package io.flotilla.mirror.admin;

import org.jspecify.annotations.NullMarked;
