/** How leaders and readers call the manifests. Must not know their coordinator. */
@NullMarked
package io.flotilla.broker.remote.manifest;

import org.jspecify.annotations.NullMarked;
