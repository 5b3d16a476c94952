/** Clusters, clients and command runners that the system tests share. */
@NullMarked
package io.flotilla.system.support;

import org.jspecify.annotations.NullMarked;
