/**
 * The log cleaner, which selects logs and compacts their segments. Knows nothing of replication or cluster metadata.
 */
@NullMarked
package io.flotilla.broker.storage.cleaner;

import org.jspecify.annotations.NullMarked;
