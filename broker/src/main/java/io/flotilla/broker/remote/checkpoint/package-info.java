/** The rounds that take checkpoints, and their expiry. Must not know the format of saved logs. */
@NullMarked
package io.flotilla.broker.remote.checkpoint;

import org.jspecify.annotations.NullMarked;
