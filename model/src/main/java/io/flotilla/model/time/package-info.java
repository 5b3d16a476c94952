/** The clock interface, and the only code that reads the system time. */
@NullMarked
package io.flotilla.model.time;

import org.jspecify.annotations.NullMarked;
