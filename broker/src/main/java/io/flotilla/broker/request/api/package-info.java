/**
 * The request layer that all client protocols share, one subpackage per subject. Every request carries a CallContext.
 * Must not know gRPC or any other transport.
 */
@NullMarked
package io.flotilla.broker.request.api;

import org.jspecify.annotations.NullMarked;
