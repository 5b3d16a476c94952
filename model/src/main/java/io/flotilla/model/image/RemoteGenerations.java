package io.flotilla.model.image;

import java.util.List;
import java.util.stream.Stream;

/**
 * The folders of the object store that hold a cluster's objects. Each new or restored cluster writes to a new one, so
 * it cannot harm another cluster that has the same id.
 *
 * @param current where it writes; empty until a broker with remote storage asks for one, also after a restore
 * @param inherited {@linkplain #retired earlier} ones, which it only reads
 * @param adopted earlier ones in which the operator lets it delete
 */
public record RemoteGenerations(String current, List<String> inherited, List<String> adopted) {
    public static final RemoteGenerations NONE = new RemoteGenerations("", List.of(), List.of());

    public RemoteGenerations {
        inherited = List.copyOf(inherited);
        adopted = List.copyOf(adopted);
    }

    public boolean mayDeleteIn(String generation) {
        return (!current.isEmpty() && current.equals(generation)) || adopted.contains(generation);
    }

    public boolean isRetired(String generation) {
        return inherited.contains(generation) || adopted.contains(generation);
    }

    /** Makes all generations inherited, for when the metadata or the manifests may have lost needed objects. */
    public RemoteGenerations retired() {
        return new RemoteGenerations("", names(), List.of());
    }

    public List<String> names() {
        return Stream.of(adopted, inherited, List.of(current))
                .flatMap(List::stream)
                .filter(name -> !name.isEmpty())
                .toList();
    }
}
