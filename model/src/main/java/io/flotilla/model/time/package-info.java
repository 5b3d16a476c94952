/** The clock interface, a window of recent delays, and the only code that reads the system time. */
@NullMarked
package io.flotilla.model.time;

import org.jspecify.annotations.NullMarked;
