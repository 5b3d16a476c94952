/** Operates a container cluster with the commands of docs/operate. It must not know the scenarios. */
@NullMarked
package io.flotilla.chaos.runbook;

import org.jspecify.annotations.NullMarked;
