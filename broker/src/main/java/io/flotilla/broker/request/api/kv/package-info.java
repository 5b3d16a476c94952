/** Forwards requests to the leader of the key-value store. */
@NullMarked
package io.flotilla.broker.request.api.kv;

import org.jspecify.annotations.NullMarked;
