/** The threads that run partition loops and flushers. Must not know what they run. */
@NullMarked
package io.flotilla.broker.worker;

import org.jspecify.annotations.NullMarked;
