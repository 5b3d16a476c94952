/** Retention, compaction, corruption and log directory failures. */
@NullMarked
package io.flotilla.system.storage;

import org.jspecify.annotations.NullMarked;
