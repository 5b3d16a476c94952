package io.flotilla.system.libraries;

import java.util.Optional;
import org.junit.jupiter.api.Tag;

/** The same faults, for programs that know only the address of nginx. */
@Tag("process")
class LibraryFaultsBehindNginxTest extends LibraryFaultsTest {
    @Override
    Optional<Proxy.Kind> proxyKind() {
        return Optional.of(Proxy.Kind.NGINX);
    }
}
