<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.queencell</groupId>
    <artifactId>queen-cell</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>end-to-end</artifactId>
  <name>Queen Cell: whole cells under test</name>

  <dependencies>
    <dependency>
      <groupId>dev.queencell</groupId>
      <artifactId>client</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.queencell</groupId>
      <artifactId>broker</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.queencell</groupId>
      <artifactId>state-db</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.queencell</groupId>
      <artifactId>proxy</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.queencell</groupId>
      <artifactId>loader</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.queencell</groupId>
      <artifactId>measure</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.queencell</groupId>
      <artifactId>test-support</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.microsoft.playwright</groupId>
      <artifactId>playwright</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
