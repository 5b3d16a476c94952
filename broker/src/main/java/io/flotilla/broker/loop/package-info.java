/** Event loops, their timers, and the threads that run them. Must not know what they run. */
@NullMarked
package io.flotilla.broker.loop;

import org.jspecify.annotations.NullMarked;
