/** The port to an object store, and the layout of its keys. Must not know logs, manifests or any store's API. */
@NullMarked
package io.flotilla.broker.remote.store;

import org.jspecify.annotations.NullMarked;
