/** Startup, configuration and metrics of a node. */
@NullMarked
package io.flotilla.system.server;

import org.jspecify.annotations.NullMarked;
