/**
 * Background verification of stored batches. Reaches other replicas only through an interface, and knows nothing of
 * RPC.
 */
@NullMarked
package io.flotilla.broker.storage.scrub;

import org.jspecify.annotations.NullMarked;
