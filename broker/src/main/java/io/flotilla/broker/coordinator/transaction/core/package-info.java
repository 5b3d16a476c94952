/**
 * The transaction coordinator's state machine (docs/design/transactions.md). Pure: must not know threads, the network
 * or files.
 */
@NullMarked
package io.flotilla.broker.coordinator.transaction.core;

import org.jspecify.annotations.NullMarked;
