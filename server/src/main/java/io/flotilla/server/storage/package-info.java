/**
 * Opens a broker's log directories on real disks, and runs their background threads. Knows nothing of how the rest of
 * the broker is wired.
 */
@NullMarked
package io.flotilla.server.storage;

import org.jspecify.annotations.NullMarked;
