package io.flotilla.system.interfaces;

import static java.util.stream.Collectors.joining;

import com.google.common.reflect.TypeToken;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.GenericDeclaration;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Lists what the source and class files of an application can rely on in Java types. */
final class JavaApi {
    /** The schemas cover the generated types. */
    private static final Pattern API_TYPE =
            Pattern.compile("io\\.flotilla\\.(client|testkit|model[a-z.]*)\\.[A-Z][\\w$]*");

    private static final String EXTENSIBLE = " is extensible";
    private static final String REQUIRES = " requires ";

    private JavaApi() {}

    /** The public ones of these types and, transitively, of their nested types and the types in their signatures. */
    static List<String> reachableFrom(Collection<String> names) {
        List<String> lines = new ArrayList<>();
        Set<String> seen = new HashSet<>();
        var pending = new ArrayDeque<>(names);
        while (!pending.isEmpty()) {
            Class<?> type = load(pending.remove());
            if (seen.add(type.getName()) && isVisible(type.getModifiers())) {
                Stream.of(type.getDeclaredClasses()).forEach(nested -> pending.add(nested.getName()));
                for (String line : describe(type)) {
                    API_TYPE.matcher(line).results().forEach(name -> pending.add(name.group()));
                    lines.add(line.replaceAll("\\b(io\\.flotilla|java\\.lang|java\\.util)\\.", ""));
                }
            }
        }
        return lines;
    }

    /** An abstract method binds the application, so it is the one kind of line that may go but must not come. */
    static boolean isRequirement(String line) {
        return line.contains(REQUIRES);
    }

    static boolean isNewRequirement(String line, Set<String> released) {
        return isRequirement(line)
                && !released.contains(line)
                && released.contains(line.substring(0, line.indexOf(REQUIRES)) + EXTENSIBLE);
    }

    static List<String> describe(Class<?> type) {
        List<String> facts = new ArrayList<>();
        facts.add(" is " + modifiers(type.getModifiers()) + variables(type)
                + (type.isInterface() ? "interface" : "class"));
        boolean extensible = !Modifier.isFinal(type.getModifiers()) && !type.isSealed();
        if (extensible) {
            facts.add(EXTENSIBLE);
        }
        for (TypeToken<?> parent : TypeToken.of(type).getTypes()) {
            Class<?> raw = parent.getRawType();
            if (raw != type && raw != Object.class && isVisible(raw.getModifiers())) {
                facts.add(" extends " + parent);
            }
        }
        for (Member member : members(type)) {
            String signature = signature(member);
            int modifiers = member.getModifiers();
            facts.add(" has " + signature);
            if (member instanceof Field && !Modifier.isFinal(modifiers)) {
                facts.add(" lets callers assign " + member.getName());
            } else if (member instanceof Constructor && !Modifier.isAbstract(type.getModifiers())) {
                facts.add(" is concrete");
            } else if (member instanceof Method
                    && extensible
                    && (modifiers & (Modifier.FINAL | Modifier.STATIC)) == 0) {
                facts.add(" lets subtypes override " + signature);
                if (Modifier.isAbstract(modifiers)) {
                    facts.add(REQUIRES + signature);
                }
            }
        }
        return facts.stream().map(fact -> type.getName() + fact).toList();
    }

    /** Includes inherited members. Of the JDK's, which vary with its version, only the abstract ones count. */
    private static List<Member> members(Class<?> type) {
        List<Member> members = new ArrayList<>(List.of(type.getDeclaredConstructors()));
        members.addAll(List.of(type.getFields()));
        members.addAll(List.of(type.getMethods()));
        Map<String, Member> forSubtypes = new HashMap<>();
        for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
            Stream.<Member>concat(Stream.of(owner.getDeclaredFields()), Stream.of(owner.getDeclaredMethods()))
                    .filter(member -> Modifier.isProtected(member.getModifiers()))
                    .forEach(member -> forSubtypes.putIfAbsent(signature(member), member));
        }
        members.addAll(forSubtypes.values());
        return members.stream()
                .filter(member -> isVisible(member.getModifiers()))
                .filter(member -> Modifier.isAbstract(member.getModifiers())
                        || !member.getDeclaringClass().getName().startsWith("java."))
                .filter(member ->
                        !signature(member).matches("\\S+ (toString\\(|hashCode\\(|equals\\(java.lang.Object)\\)"))
                .toList();
    }

    private static String signature(Member member) {
        String modifiers = modifiers(member.getModifiers());
        if (member instanceof Field field) {
            return modifiers + field.getGenericType().getTypeName() + " " + field.getName();
        }
        var code = (Executable) member;
        String name = code instanceof Method method
                ? method.getGenericReturnType().getTypeName() + " " + method.getName()
                : "new";
        String parameters = names(code.getGenericParameterTypes());
        String checked = Stream.of(code.getExceptionTypes())
                .filter(thrown -> !RuntimeException.class.isAssignableFrom(thrown))
                .map(thrown -> " throws " + thrown.getName())
                .sorted()
                .collect(joining());
        return modifiers + variables(code) + name + "("
                + (code.isVarArgs() ? parameters.replaceFirst("\\[]$", "...") : parameters) + ")" + checked;
    }

    private static String modifiers(int modifiers) {
        return (Modifier.isProtected(modifiers) ? "protected " : "") + (Modifier.isStatic(modifiers) ? "static " : "");
    }

    private static String variables(GenericDeclaration declaration) {
        return Stream.of(declaration.getTypeParameters())
                .map(variable -> "<" + variable + " extends " + names(variable.getBounds()) + "> ")
                .collect(joining());
    }

    private static String names(Type[] types) {
        return Stream.of(types).map(Type::getTypeName).collect(joining(", "));
    }

    private static boolean isVisible(int modifiers) {
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
    }

    private static Class<?> load(String name) {
        try {
            return Class.forName(name, false, JavaApi.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException(name + " is not built; run: scripts/build.sh", e);
        }
    }
}
