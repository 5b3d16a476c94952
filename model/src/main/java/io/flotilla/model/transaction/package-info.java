/** What a transaction's participants and its coordinator tell each other. Must not know the state of either. */
@NullMarked
package io.flotilla.model.transaction;

import org.jspecify.annotations.NullMarked;
