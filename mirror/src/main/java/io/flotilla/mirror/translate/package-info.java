/** Translates group offsets into a copy whose offsets differ. Runs in a tool, and knows nothing of brokers. */
@NullMarked
package io.flotilla.mirror.translate;

import org.jspecify.annotations.NullMarked;
