/** Decides by leader epochs where a follower, or the copy in a log move, truncates its log. Pure. */
@NullMarked
package io.flotilla.broker.storage.truncation;

import org.jspecify.annotations.NullMarked;
