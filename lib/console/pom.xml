<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.queencell</groupId>
    <artifactId>queen-cell</artifactId>
    <version>5.0.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>console</artifactId>
  <name>Queen Cell: web console</name>

  <dependencies>
    <dependency>
      <groupId>dev.queencell</groupId>
      <artifactId>http</artifactId>
    </dependency>
    <!-- Holds Preact, its hooks and htm as one ES module. -->
    <dependency>
      <groupId>org.mvnpm</groupId>
      <artifactId>htm</artifactId>
    </dependency>
    <!-- Renders the developers' pages in the browser. -->
    <dependency>
      <groupId>org.mvnpm</groupId>
      <artifactId>marked</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.commons</groupId>
      <artifactId>commons-compress</artifactId>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
      </resource>
      <!-- The sources from which the console packs the wheel and the npm tarball. -->
      <resource>
        <directory>../../client</directory>
        <targetPath>dev/queencell/console/libraries</targetPath>
        <includes>
          <include>*/LICENSE</include>
          <include>python/pyproject.toml</include>
          <include>python/queencell/*</include>
          <include>typescript/package.json</include>
          <include>typescript/src/*</include>
        </includes>
      </resource>
      <resource>
        <directory>../../docs/developers</directory>
        <targetPath>dev/queencell/console/page/docs</targetPath>
      </resource>
    </resources>
  </build>
</project>
