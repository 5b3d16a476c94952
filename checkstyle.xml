<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN" "https://checkstyle.org/dtds/configuration_1_3.dtd">
<!-- Source rules for the whole tree: mvn -N -Pchecks checkstyle:check -->
<module name="Checker">
  <module name="FileTabCharacter"/>
  <module name="LineLength">
    <property name="fileExtensions" value="java,proto"/>
    <property name="max" value="120"/>
    <!-- The default exempts imports. -->
    <property name="ignorePattern" value="^$"/>
  </module>
  <module name="RegexpSingleline">
    <property name="format" value="\b(TODO|FIXME|XXX|HACK)\b"/>
    <property name="message" value="Finish the work or file an issue."/>
  </module>
  <module name="JavadocPackage"><property name="id" value="mainPackageInfo"/></module>
  <module name="RegexpMultiline">
    <!-- MethodLength counts only the body. This relies on the formatter: it matches annotations and a signature whose
         closing brace, at the same indentation, is not among the next 59 lines. -->
    <property name="fileExtensions" value="java"/>
    <property name="format" value="(?x) ^(\x20++)
        (?= (?:@.*\n (?:\1\x20.*\n)*+ \1)*+ (?!.*\b(?:class|interface|enum|record)\x20[A-Z]) [\w&lt;][^;={]*+\{\n )
        (?: .*+\n (?=\n|\1[^}]) ){59}"/>
    <property name="message" value="Method is longer than 60 lines, including annotations and signature."/>
  </module>

  <module name="TreeWalker">
    <module name="MethodLength"><property name="max" value="60"/></module>
    <module name="TypeName">
      <property name="format" value="^(?!.*(Utils?|Helper|Common|Impl)$)"/>
      <message key="name.invalidPattern" value="Name {0} after what it does, without Util, Helper, Common or Impl."/>
    </module>
    <module name="RegexpSinglelineJava">
      <property name="id" value="testSleep"/>
      <property name="format" value="\bsleep\s*\("/>
      <property name="ignoreComments" value="true"/>
      <property name="message" value="Wait for a condition instead of sleeping."/>
    </module>
    <module name="IllegalToken">
      <property name="id" value="pureLock"/>
      <property name="tokens" value="LITERAL_SYNCHRONIZED"/>
      <message key="illegal.token" value="Pure packages take no locks."/>
    </module>
    <module name="MatchXpath">
      <property name="id" value="mainTypeJavadoc"/>
      <property name="query" value="/*/*[MODIFIERS/LITERAL_PUBLIC]
          [not(MODIFIERS//COMMENT_CONTENT[matches(@text, '^\*(\s|\*|\\n)*\w[^.]+ [^.]+\.')])]"/>
      <message key="matchxpath.match" value="A public type needs Javadoc that starts with a sentence."/>
    </module>
    <module name="MatchXpath">
      <property name="id" value="packageJavadoc"/>
      <property name="query" value="/*/PACKAGE_DEF[not(.//COMMENT_CONTENT[matches(@text, '^\*(\s|\*|\\n)*\w[^.]+ [^.]+\.')])]"/>
      <message key="matchxpath.match" value="A package needs Javadoc that starts with a sentence."/>
    </module>
    <module name="MatchXpath">
      <property name="id" value="packageNullMarked"/>
      <property name="query" value="/*/PACKAGE_DEF[not(ANNOTATIONS//IDENT[@text = 'NullMarked'])]"/>
      <message key="matchxpath.match" value="A package must be @NullMarked."/>
    </module>
  </module>

  <!-- The files that a rule does not apply to. -->
  <module name="SuppressionSingleFilter">
    <property name="id" value="mainPackageInfo"/>
    <property name="files" value="/src/test/(java|clients)/"/>
  </module>
  <module name="SuppressionSingleFilter">
    <property name="id" value="mainTypeJavadoc"/>
    <property name="files" value="/src/test/java/"/>
  </module>
  <module name="SuppressionSingleFilter">
    <property name="id" value="testSleep"/>
    <property name="files" value="/src/main/java/"/>
  </module>
  <module name="SuppressionSingleFilter">
    <property name="id" value="packageJavadoc"/>
    <property name="files" value="(?&lt;!package-info)\.java$"/>
  </module>
  <module name="SuppressionSingleFilter">
    <property name="id" value="packageNullMarked"/>
    <property name="files" value="(?&lt;!package-info)\.java$"/>
  </module>
  <module name="SuppressionSingleFilter">
    <!-- The packages of PurityRules.PURE. ArchUnit cannot see synchronized blocks. -->
    <property name="id" value="pureLock"/>
    <property name="files" value="^(?!.*/src/main/java/io/flotilla/(model|sim/disk|quorum/(log|command|placement|liveness)|broker/(isr|group|kv|share|transaction))/)"/>
  </module>
</module>
