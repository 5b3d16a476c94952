/**
 * The request layer of transactions: authorizes client requests, and connects coordinators with their participants.
 * Must not know gRPC transports.
 */
@NullMarked
package io.flotilla.broker.request.api.transaction;

import org.jspecify.annotations.NullMarked;
