/** The checkpoint and metadata objects in a store. Must not know a running broker. */
@NullMarked
package io.flotilla.broker.remote.catalog;

import org.jspecify.annotations.NullMarked;
