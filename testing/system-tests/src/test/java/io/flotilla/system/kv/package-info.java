/** The key-value store, its clients and its tools. */
@NullMarked
package io.flotilla.system.kv;

import org.jspecify.annotations.NullMarked;
