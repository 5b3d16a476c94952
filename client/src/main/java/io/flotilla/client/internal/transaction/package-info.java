/**
 * The client side of transactions: the state of a transactional producer, and its coordinator requests. Must not depend
 * on gRPC.
 */
@NullMarked
package io.flotilla.client.internal.transaction;

import org.jspecify.annotations.NullMarked;
