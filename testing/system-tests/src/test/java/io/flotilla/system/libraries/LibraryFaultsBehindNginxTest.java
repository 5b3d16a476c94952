package io.flotilla.system.libraries;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;

/** The same faults, for programs that know only the address of nginx. */
@Tag("process")
class LibraryFaultsBehindNginxTest extends LibraryFaultsTest {
    @Override
    Optional<Proxy.Kind> proxyKind() {
        return Optional.of(Proxy.Kind.NGINX);
    }

    @Override
    List<Library> libraries() {
        return List.of(Library.CONDA_PYTHON, Library.NODE);
    }

    @Override
    Duration outage() {
        return Duration.ofSeconds(30);
    }
}
