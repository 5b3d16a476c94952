/** Saves a broker's logs for a checkpoint, and rebuilds logs from one. Must not know how rounds are coordinated. */
@NullMarked
package io.flotilla.broker.remote.save;

import org.jspecify.annotations.NullMarked;
