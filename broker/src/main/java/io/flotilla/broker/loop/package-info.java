/** Event loops, their timers, their threads, and the logging of their failures. Must not know what they run. */
@NullMarked
package io.flotilla.broker.loop;

import org.jspecify.annotations.NullMarked;
