package io.flotilla.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.Reference;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.text.JsonReader;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds the targets of {@code $ref} in one schema and its references. A URI is only a name, and is never opened. */
final class RefResolver {
    /** All resolved URIs together. A long base would otherwise multiply the schema's size. */
    private static final int URI_CHARS_MAX = 4 << 20;

    private static final Set<String> DATA = Set.of("enum", "const", "default", "examples");
    private static final Set<String> SCHEMA_MAPS =
            Set.of("properties", "patternProperties", "definitions", "$defs", "dependencies", "dependentSchemas");

    /** The keywords that a draft after 4 has added, with that draft. */
    private static final Map<String, Integer> FIRST_DRAFTS = Map.ofEntries(
            Map.entry("const", 6),
            Map.entry("contains", 6),
            Map.entry("propertyNames", 6),
            Map.entry("if", 7),
            Map.entry("then", 7),
            Map.entry("else", 7),
            Map.entry("$defs", 2019),
            Map.entry("$anchor", 2019),
            Map.entry("$recursiveRef", 2019),
            Map.entry("dependentRequired", 2019),
            Map.entry("dependentSchemas", 2019),
            Map.entry("minContains", 2019),
            Map.entry("maxContains", 2019),
            Map.entry("unevaluatedItems", 2019),
            Map.entry("unevaluatedProperties", 2019),
            Map.entry("$dynamicRef", 2020),
            Map.entry("prefixItems", 2020));

    /** Stands for a metaschema, which describes a value that is itself a schema. */
    private static final JsonNode ANY_SCHEMA = JsonReader.readSchema("{\"type\":[\"object\",\"boolean\"]}");

    /**
     * A document, or a subschema with an {@code $id}.
     *
     * @param draft 4, 6, 7, 2019 or 2020
     * @param namesDraft whether it or an enclosing schema of its document has a known {@code $schema}
     * @param names the resources that its document defines or references, by URI
     */
    private record Resource(
            JsonNode root,
            String base,
            int draft,
            boolean namesDraft,
            Map<String, JsonNode> anchors,
            Map<String, Resource> names) {}

    private final Map<JsonNode, Resource> owners = new IdentityHashMap<>();
    private final Map<ParsedSchema, Resource> documents = new IdentityHashMap<>();

    /** The names of all documents, for a URI that only an indirect reference defines. */
    private final Map<String, Resource> allNames = new HashMap<>();

    /** The documents that have a keyword of a draft after 7, by their {@link Resource#names}. */
    private final Set<Map<String, Resource>> recent = Collections.newSetFromMap(new IdentityHashMap<>());

    private long uriChars;

    RefResolver(JsonNode root, List<Reference> references) {
        load(root, "", references, 7);
    }

    /**
     * Whether a keyword of a subschema has an effect. Until draft 7, the siblings of {@code $ref} have none.
     *
     * @param anyDraft whether a document that names no draft may use the keywords of all, as Pydantic's do. Only one
     *     with a keyword of a later draft is then taken to mean the siblings.
     */
    boolean applies(JsonNode schema, String keyword, boolean anyDraft) {
        Resource owner = owners.get(schema);
        int draft = owner == null ? 7 : owner.draft();
        boolean open = anyDraft && owner != null && !owner.namesDraft();
        if (schema.has("$ref") && !keyword.equals("$ref") && draft <= 7) {
            return open && owner != null && recent.contains(owner.names());
        }
        return open || (keyword.equals("dependencies") ? draft <= 7 : draft >= FIRST_DRAFTS.getOrDefault(keyword, 4));
    }

    /** Null if there is no such target. */
    @Nullable
    JsonNode resolve(JsonNode schema, String ref) {
        Resource resource = owners.get(schema);
        String name = withoutFragment(ref);
        if (resource != null && !name.isEmpty()) {
            String uri = resolveUri(resource.base(), name);
            resource = resource.names().getOrDefault(uri, resource.names().getOrDefault(name, allNames.get(uri)));
        }
        if (resource == null) {
            return name.matches("https?://json-schema\\.org/(draft[-/][\\d-]+/)?schema") ? ANY_SCHEMA : null;
        }
        String fragment = ref.substring(Math.min(ref.length(), name.length() + 1));
        if (!fragment.isEmpty() && !fragment.startsWith("/")) {
            return resource.anchors().get(fragment);
        }
        JsonNode target = resource.root();
        for (String token : fragment.isEmpty()
                ? new String[0]
                : unescape(fragment).substring(1).split("/", -1)) {
            target = target.isArray() && token.matches("\\d{1,9}")
                    ? target.path(Integer.parseInt(token))
                    : target.path(token.replace("~1", "/").replace("~0", "~"));
        }
        return target.isMissingNode() ? null : target;
    }

    private Resource load(JsonNode root, String name, List<Reference> references, int draft) {
        Resource unnamed =
                new Resource(root, name, draftOf(root, draft), draftOf(root, 0) > 0, new HashMap<>(), new HashMap<>());
        index(root, unnamed);
        Resource document = owners.getOrDefault(root, unnamed);
        for (Reference reference : references) {
            String given = withoutFragment(reference.name());
            String uri = resolveUri(document.base(), given);
            Resource loaded = documents.get(reference.schema());
            if (loaded == null) {
                ParsedSchema schema = reference.schema();
                loaded = load(JsonReader.readSchema(schema.text()), uri, schema.references(), document.draft());
                documents.put(schema, loaded);
            }
            document.names().putIfAbsent(given, loaded);
            document.names().putIfAbsent(uri, loaded);
        }
        document.names().forEach(allNames::putIfAbsent);
        return document;
    }

    private void index(JsonNode node, Resource outer) {
        Resource resource = outer;
        String id =
                node.path(outer.draft() == 4 && node.has("id") ? "id" : "$id").textValue();
        // Until draft 7, an id beside a $ref has no effect. Generators still rely on that of a document.
        boolean ignored = outer.draft() <= 7 && node.has("$ref") && owners.containsKey(outer.root());
        if (id != null && !ignored && !withoutFragment(id).isEmpty()) {
            String base = resolveUri(outer.base(), withoutFragment(id));
            boolean namesDraft = outer.namesDraft() || draftOf(node, 0) > 0;
            resource =
                    new Resource(node, base, draftOf(node, outer.draft()), namesDraft, new HashMap<>(), outer.names());
            outer.names().putIfAbsent(base, resource);
        }
        if (id != null && id.contains("#")) {
            resource.anchors().putIfAbsent(id.substring(id.indexOf('#') + 1), node);
        }
        if (node.isObject()) {
            owners.put(node, resource);
        } else {
            node.forEach(element -> index(element, outer));
        }
        for (var keyword : node.properties()) {
            if (FIRST_DRAFTS.getOrDefault(keyword.getKey(), 4) > 7) {
                recent.add(resource.names());
            }
            if (keyword.getKey().equals("$anchor") || keyword.getKey().equals("$dynamicAnchor")) {
                resource.anchors().putIfAbsent(keyword.getValue().asText(), node);
            } else if (SCHEMA_MAPS.contains(keyword.getKey())) {
                for (JsonNode schema : keyword.getValue()) {
                    index(schema, resource);
                }
            } else if (!DATA.contains(keyword.getKey())) {
                index(keyword.getValue(), resource);
            }
        }
    }

    private static int draftOf(JsonNode schema, int inherited) {
        String uri = schema.path("$schema").asText();
        for (int draft : new int[] {4, 6, 7, 2019, 2020}) {
            if (uri.contains(draft < 10 ? "draft-0" + draft : "draft/" + draft)) {
                return draft;
            }
        }
        return inherited;
    }

    private String resolveUri(String base, String name) {
        uriChars += base.length() + name.length();
        if (uriChars > URI_CHARS_MAX) {
            throw new SchemaException(
                    "the resolved URIs exceed the limit of " + URI_CHARS_MAX + " characters; shorten $id");
        }
        try {
            return URI.create(base).resolve(name).toString();
        } catch (IllegalArgumentException e) {
            return name;
        }
    }

    private static String withoutFragment(String uri) {
        return uri.contains("#") ? uri.substring(0, uri.indexOf('#')) : uri;
    }

    private static String unescape(String fragment) {
        try {
            return URLDecoder.decode(fragment.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return fragment;
        }
    }
}
