/** Transactional producers, and the invariants of docs/design/transactions.md. */
@NullMarked
package io.flotilla.sim.transaction;

import org.jspecify.annotations.NullMarked;
