/** The transactions command. Must not know broker internals. */
@NullMarked
package io.flotilla.cli.transaction;

import org.jspecify.annotations.NullMarked;
