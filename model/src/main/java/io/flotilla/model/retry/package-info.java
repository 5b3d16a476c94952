/** When to repeat a failed request, and what to report at the end. It knows no clock, timer or transport. */
@NullMarked
package io.flotilla.model.retry;

import org.jspecify.annotations.NullMarked;
