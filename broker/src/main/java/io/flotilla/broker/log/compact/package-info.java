/** The compaction policy: its settings, the offset map and the record filter. Pure; must not know files or logs. */
@NullMarked
package io.flotilla.broker.log.compact;

import org.jspecify.annotations.NullMarked;
