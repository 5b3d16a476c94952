/** The command line's own use of gRPC. Must not know any command. */
@NullMarked
package io.flotilla.cli.rpc;

import org.jspecify.annotations.NullMarked;
