package io.flotilla.sim.cli.mutant;

import java.lang.instrument.ClassDefinition;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import net.bytebuddy.agent.ByteBuddyAgent;

/**
 * Runs seeds with one mutant after another. Warming up a copy of the classes costs as much as five seeds, so the runner
 * keeps one copy and redefines the classes that a mutant changes. A mutant that adds or removes a member, or changes a
 * static initializer, gets its own copy: the JVM only replaces method bodies, and initializes a class once. Not
 * thread-safe.
 */
final class SeedRunner {
    private static final Instrumentation JVM = ByteBuddyAgent.install();
    private static final ThreadLocal<SeedRunner> OF_THREAD = ThreadLocal.withInitial(SeedRunner::new);
    private static final Map<Long, Boolean> PASSES_UNCHANGED = new ConcurrentHashMap<>();

    private MutantLoader shared = new MutantLoader(Map.of());
    private MutantLoader active = shared;
    private Map<String, byte[]> applied = Map.of();
    /** Restores the classes of {@code shared} that are redefined now. */
    private List<ClassDefinition> originals = List.of();

    static SeedRunner ofThread() {
        return OF_THREAD.get();
    }

    /** Whether a seed passes without a mutant. A seed that fails there too proves nothing about one. */
    static boolean passesUnchanged(long seed) {
        Boolean passes = PASSES_UNCHANGED.get(seed);
        if (passes == null) { // not computeIfAbsent, which would block other threads for the whole run
            passes = ofThread().run(Map.of(), seed).isEmpty();
            PASSES_UNCHANGED.put(seed, passes);
        }
        return passes;
    }

    /**
     * Runs one seed.
     *
     * @param changed a mutant's class files by binary name; empty for the unchanged product
     * @return see {@link MutatedSeed}
     */
    @SuppressWarnings("unchecked") // only JDK types can cross between the class loaders
    List<String> run(Map<String, byte[]> changed, long seed) {
        try {
            Class<?> type = loaderWith(changed).loadClass(MutatedSeed.class.getName());
            return ((LongFunction<List<String>>) type.getDeclaredConstructor().newInstance()).apply(seed);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("a mutant's classes are incompatible with the simulator", e);
        }
    }

    /** Returns a loader whose classes have these changes and no others, until the next call. */
    ClassLoader loaderWith(Map<String, byte[]> changed) {
        if (!changed.equals(applied)) {
            try {
                restore();
                active = tryRedefine(changed) ? shared : new MutantLoader(changed);
                applied = changed;
            } catch (ClassNotFoundException | UnmodifiableClassException e) {
                throw new IllegalStateException("cannot redefine the classes " + changed.keySet(), e);
            }
        }
        return active;
    }

    private void restore() throws ClassNotFoundException, UnmodifiableClassException {
        try {
            JVM.redefineClasses(originals.toArray(ClassDefinition[]::new));
        } catch (UnsupportedOperationException e) {
            // HotSpot 17 rejects the second redefinition of some record classes.
            shared = new MutantLoader(Map.of());
        }
        originals = List.of();
    }

    /** Redefines either all of the classes or none. */
    private boolean tryRedefine(Map<String, byte[]> changed) throws UnmodifiableClassException {
        List<ClassDefinition> before = new ArrayList<>();
        List<ClassDefinition> after = new ArrayList<>();
        try {
            for (Map.Entry<String, byte[]> file : changed.entrySet()) {
                byte[] original = shared.original(file.getKey());
                if (!StaticInitializers.areEqual(original, file.getValue())) {
                    return false;
                }
                // Initialize first, so that the static initializer calls the original methods.
                Class<?> type = Class.forName(file.getKey(), true, shared);
                before.add(new ClassDefinition(type, original));
                after.add(new ClassDefinition(type, file.getValue()));
            }
            JVM.redefineClasses(after.toArray(ClassDefinition[]::new));
        } catch (ClassNotFoundException | UnsupportedOperationException changesMoreThanBodies) {
            return false;
        }
        originals = before;
        return true;
    }
}
