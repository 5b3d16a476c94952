/** The commands of the key-value store. */
@NullMarked
package io.flotilla.cli.kv;

import org.jspecify.annotations.NullMarked;
