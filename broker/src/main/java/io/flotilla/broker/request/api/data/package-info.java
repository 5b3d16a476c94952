/** Produce, fetch and offset requests: validation, partition lookup and dispatch. Must not know the transport. */
@NullMarked
package io.flotilla.broker.request.api.data;

import org.jspecify.annotations.NullMarked;
